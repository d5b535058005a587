// The types of the HTTP API. Scripts use them without an import: `Api.Order` is the schema Order
// of the OpenAPI document, and `Api.Response<"GET", "/cart">` is the response of a route.

import type { paths } from "../.venv/tsc/openapi.js";

export * from "../.venv/tsc/openapi.js";
export as namespace Api;

export type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

/** The body of a successful response, or `unknown` if no route has this method and path. */
export type Response<M extends Method, Path extends string> = Path extends `${infer Bare}?${string}`
  ? Response<M, Bare>
  : Body<paths[FindRoute<M, `/api/v1${Path}`>][Lowercase<M>]>;

type Body<Operation> = [Operation] extends [never]
  ? unknown
  : Operation extends { responses: infer ByStatus }
    ? Json<ByStatus[keyof ByStatus & (200 | 201 | 202 | 204)]>
    : never;

type Json<Success> = Success extends { content: { "application/json": infer T } } ? T : null;

type Routes<M extends Method> = {
  [Route in keyof paths]: paths[Route][Lowercase<M>] extends object ? Route : never;
}[keyof paths];

/** The route that serves `Path`. A route without parameters takes precedence. */
type FindRoute<M extends Method, Path> = keyof paths &
  (Path extends Routes<M> ? Path : Matching<Routes<M>, Path>);

type Matching<Route, Path> = Route extends string
  ? Segments<Path> extends Segments<Route>
    ? Route
    : never
  : never;

/** A path split at its slashes, with `string` in place of each parameter such as `{id}`. */
type Segments<Path> = Path extends `${infer First}/${infer Rest}`
  ? [...Segments<First>, ...Segments<Rest>]
  : [Path extends `{${string}}` ? string : Path];

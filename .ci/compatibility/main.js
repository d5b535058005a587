// Reports the features in the given files, or in web_console/, that the oldest Safari lacks.

const fs = require("node:fs");
const { checkScript, ownMembers, parse } = require("./scripts.js");
const { checkStyles } = require("./styles.js");
const { VERSION } = require("./support.js");

/** Media queries also occur in scripts, and in the `sizes` of pictures. */
const MEDIA_RANGE = /\((width|height) [<>]|[<>]=? (width|height)\)/;
const EXEMPTION = /(\/\/|\/\*) compatible: \S/;
const ADVICE = `
Use an older feature. Otherwise put styles into an @supports rule, call a method with ?.(), or
explain on the line above why the feature may be missing, in a comment "compatible: REASON".`;

const given = process.argv.slice(2);
const paths = given.length
  ? given
  : fs.readdirSync("web_console", { recursive: true }).map((name) => `web_console/${name}`);
const files = paths
  .filter((path) => /\.(css|html|js)$/.test(path))
  .map((path) => ({ path, source: fs.readFileSync(path, "utf8") }));
const problems = [];

for (const file of files.filter(({ path }) => path.endsWith(".js"))) {
  try {
    file.tree = parse(file.source);
  } catch (error) {
    problems.push(`${file.path}:${error.loc.line}: Safari ${VERSION} lacks this syntax.`);
  }
}
const own = ownMembers(files.flatMap(({ tree }) => tree ?? []));

for (const { path, source, tree } of files) {
  const lines = source.split("\n");
  const reportLine = (line, feature) => {
    if (EXEMPTION.test(lines[line - 2] ?? "")) return;
    problems.push(`${path}:${line}: Safari ${VERSION} lacks ${feature}.`);
  };
  const report = (node, feature) => reportLine(node.loc.start.line, feature);
  if (tree) checkScript(tree, own, report);
  if (path.endsWith(".css")) checkStyles(source, report);
  lines.forEach((text, index) => {
    const isQuery = !path.endsWith(".js") || /["`]\(/.test(text);
    if (isQuery && MEDIA_RANGE.test(text)) reportLine(index + 1, "ranges in media queries");
  });
}

if (problems.length > 0) {
  console.error([...problems, ADVICE].join("\n"));
  process.exitCode = 1;
}

// Finds the unsupported features in scripts. It knows no types, so it judges members by name.

const acorn = require("acorn");
const walk = require("acorn-walk");
const { GLOBALS, data, lacks, members } = require("./support.js");

const ITERATOR_SOURCES = ["keys", "values", "entries", "matchAll"];

/** The members and events that some class lacks, and that no class has. */
const lackingMembers = (() => {
  const all = Object.values(GLOBALS)
    .filter((owner) => !lacks(owner))
    .flatMap(members);
  const supported = new Set(all.filter(([, each]) => !lacks(each)).map(([name]) => name));
  return new Set(all.map(([name]) => name).filter((name) => !supported.has(name)));
})();

function parse(source) {
  return acorn.parse(source, { ecmaVersion: 2023, sourceType: "module", locations: true });
}

/** Return the names of the methods and fields that the given syntax trees define. */
function ownMembers(trees) {
  const names = new Set();
  for (const tree of trees) {
    walk.full(tree, (node) => {
      if (node.key) names.add(node.key.name);
      if (node.left?.object?.type === "ThisExpression") names.add(node.left.property.name);
    });
  }
  return names;
}

/** Call `report(node, feature)` for each unsupported feature in a syntax tree. */
function checkScript(tree, own, report) {
  const declared = new Set();
  walk.simple(tree, {
    VariablePattern: ({ name }) => declared.add(name),
    ImportSpecifier: ({ local }) => declared.add(local.name),
  });
  const findGlobal = (name) => (name && !declared.has(name) ? GLOBALS[name] : undefined);
  const checkEvent = (node, name) =>
    lackingMembers.has(`${name}_event`) && report(node, `the event ${name}`);
  const checkPattern = (node, text) => /\(\?<[=!]/.test(text) && report(node, "lookbehind");

  walk.ancestor(tree, {
    Identifier(node) {
      if (declared.has(node.name)) return;
      if (lacks(GLOBALS[node.name] ?? data.api.Window[node.name])) report(node, node.name);
    },
    MemberExpression(node, _state, ancestors) {
      const { object, property, computed } = node;
      const { name } = property;
      const parent = ancestors.at(-2);
      const isCalled = parent.callee === node;
      if (computed || (isCalled && parent.optional)) return;
      const owner = findGlobal(object.name);
      const source = object.callee;
      if (owner) {
        if (lacks(owner[`${name}_static`] ?? owner[name])) report(node, `${object.name}.${name}`);
      } else if (ITERATOR_SOURCES.includes(source?.property?.name)) {
        const isIterator = source.object.name !== "Object" && !findGlobal(source.object.name);
        if (isIterator && lacks(GLOBALS.Iterator[name])) report(node, `${name} on an iterator`);
      } else if (lackingMembers.has(name) && !own.has(name)) {
        // A property in lower case may be a field of the server's JSON.
        if (isCalled || /[A-Z]/.test(name)) report(node, name);
      }
    },
    CallExpression({ callee, arguments: [first, second] }) {
      const name = callee.name ?? callee.property?.name;
      if (name === "addEventListener") checkEvent(first, first.value);
      if (name !== "h") return;
      const element = data.html.elements[first.value];
      if (lacks(element)) report(first, `<${first.value}>`);
      for (const { key } of second?.properties ?? []) {
        const attribute = String(key?.name ?? key?.value);
        if (attribute.startsWith("on")) checkEvent(key, attribute.slice(2));
        if (lacks(element?.[attribute] ?? data.html.global_attributes[attribute])) {
          report(key, `the attribute ${attribute}`);
        }
      }
    },
    Literal: (node) => checkPattern(node, node.raw),
    TemplateElement: (node) => checkPattern(node, node.value.raw),
    StaticBlock: (node) => report(node, "static blocks"),
  });
}

module.exports = { checkScript, ownMembers, parse };

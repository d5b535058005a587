// Finds the unsupported features in style sheets.

const csstree = require("css-tree");
const { data, lacks, members } = require("./support.js");

const { properties, selectors, types } = data.css;
const atRules = data.css["at-rules"];

/** The features that only refine a page, so that a browser may ignore them. */
const REFINEMENTS = [
  "@page",
  "forced-color-adjust",
  "hyphenate-limit-chars",
  "scrollbar-width",
  "text-wrap",
];

const FUNCTIONS = new Map(
  [types.color, types.image, types.gradient, types["easing-function"], types].flatMap(members),
);

/** Call `report(node, feature)` for each unsupported feature outside of an `@supports` rule. */
function checkStyles(source, report) {
  const tree = csstree.parse(source, {
    positions: true,
    parseCustomProperty: true,
    onParseError: ({ line }) => report({ loc: { start: { line } } }, "this syntax"),
  });
  let depth = 0;
  csstree.walk(tree, {
    enter(node) {
      const name = node.type === "Atrule" ? `@${node.name}` : node.property;
      if (name === "@supports" || REFINEMENTS.includes(name)) return csstree.walk.skip;
      if (depth > 0 && ["Rule", "Atrule"].includes(node.type)) report(node, "nested rules");
      if (node.type === "Rule") depth += 1;
      const feature = lackingFeature(node, this);
      if (feature) report(node, feature);
    },
    leave(node) {
      if (node.type === "Rule") depth -= 1;
    },
  });
}

function lackingFeature(node, { atrule, block, declaration }) {
  const { name, property, unit } = node;
  switch (node.type) {
    case "Atrule":
      return lacks(atRules[name]) && `@${name}`;
    case "Feature":
      return lacks(atRules[atrule.name]?.[name]) && `the media feature ${name}`;
    case "PseudoClassSelector":
    case "PseudoElementSelector":
      return !name.startsWith("-webkit-") && lacks(selectors[name]) && `:${name}`;
    case "Declaration": {
      if (property.startsWith("-webkit-") || !lacks(properties[property])) return false;
      if (lacks(properties[property], "-webkit-")) return property;
      const isPrefixed = block.children.some((each) => each.property === `-webkit-${property}`);
      return !isPrefixed && `${property} without -webkit-${property}`;
    }
    case "Identifier":
      return lacks(properties[declaration?.property]?.[name]) && `${declaration.property}: ${name}`;
    case "Dimension":
      return lacks(types.length[unit]) && `the unit ${unit}`;
    case "Operator":
      return declaration?.property === "content" && node.value === "/" && "alternative text";
    case "Function":
      // The server adds a fallback to variables (cartnet/web/pages/colour_fallbacks.py).
      if (name === "light-dark" && declaration.property.startsWith("--")) return false;
      if (node.children.first?.name === "from") return "relative colours";
      return lacks(FUNCTIONS.get(name)) && `${name}()`;
    default:
      return false;
  }
}

module.exports = { checkStyles };

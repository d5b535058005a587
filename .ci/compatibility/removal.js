// Prints a script that deletes from a page every class and member that the oldest Safari lacks.

const { GLOBALS, lacks, members } = require("./support.js");

const pairs = members(GLOBALS).flatMap(([name, owner]) =>
  lacks(owner)
    ? [["window", name]]
    : members(owner)
        .filter(([, member]) => lacks(member))
        .map(([member]) => [name, member.replace(/_static$/, "")]),
);

function remove(list) {
  const owners = list.map(([name]) => (name === "Window" ? window : window[name]));
  list.forEach(([name, member], index) => {
    if (member === name) return; // A constructor.
    for (const target of [owners[index], owners[index]?.prototype]) delete target?.[member];
  });
}

console.log(`(${remove})(${JSON.stringify(pairs)});`);

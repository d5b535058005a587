// Calculates the pixel positions of groups and replicas in the topology diagram.

const GAP = 28;
const PADDING_TOP = 98; // From the top of a box to the centre of its first replica.
const PADDING_BOTTOM = 65; // From the centre of the lowest replica to the bottom of the box.
const BOX_WIDTH_MIN = 216;
const BOX_WIDTH_MAX = 380;
export const NODE_RADIUS = 23;

/** Return the vertical radius of the ellipse on which a group's `count` replicas are placed. */
function verticalRadius(count) {
  return Math.max(54, 17 * count);
}

/** Return the height of a box with `count` replicas. */
function boxHeight(count) {
  const offsets = Array.from({ length: count }, (_, n) =>
    Math.sin((2 * Math.PI * n) / count - Math.PI / 2),
  );
  return Math.round(
    PADDING_TOP + verticalRadius(count) * (1 + Math.max(0, ...offsets)) + PADDING_BOTTOM,
  );
}

/**
 * Lay out the groups: balancers on the left, shards in the middle and the inventory on the right,
 * or in rows if `width` is too small for that.
 *
 * Returns `{ width, height, boxes, linked }`. `linked` is true if there is room for links between
 * the groups. `boxes` maps group names to `{ x, y, width, height, nodes }`. `nodes` maps replica
 * names to `{ x, y, labelBeside }`, where `labelBeside` puts the label beside the node instead of
 * below it.
 */
export function layOutGroups(groups, width) {
  const shards = groups.filter((group) => group.kind === "shard");
  const balancers = groups.filter((group) => group.kind === "balancer");
  const inventory = groups.filter((group) => group.kind === "inventory");
  const shardColumns = Math.max(1, Math.ceil(shards.length / 3));
  const columns = shardColumns + 2;
  const columnWidth = (width - GAP * (columns - 1)) / columns;
  const rowHeight = boxHeight(Math.max(...groups.map((group) => group.members.length)));
  const wide = columnWidth >= BOX_WIDTH_MIN && groups.length === shards.length + 2;
  return wide
    ? inColumns(balancers[0], shards, inventory[0], shardColumns, columnWidth, width, rowHeight)
    : inRows(groups, width, rowHeight);
}

function inColumns(balancer, shards, inventory, shardColumns, columnWidth, width, rowHeight) {
  const boxWidth = Math.min(BOX_WIDTH_MAX, columnWidth);
  const rows = Math.ceil(shards.length / shardColumns);
  const height = rows * rowHeight + (rows - 1) * GAP;
  const spread = (width - boxWidth) / (shardColumns + 1);
  const middle = (height - rowHeight) / 2;
  const boxes = new Map();
  boxes.set(balancer.name, layOutBox(balancer, 0, middle, boxWidth, rowHeight));
  shards.forEach((shard, index) => {
    const x = spread * (1 + Math.floor(index / rows));
    const y = (index % rows) * (rowHeight + GAP);
    boxes.set(shard.name, layOutBox(shard, x, y, boxWidth, rowHeight));
  });
  boxes.set(inventory.name, layOutBox(inventory, width - boxWidth, middle, boxWidth, rowHeight));
  return { width, height, boxes, linked: shardColumns === 1 };
}

function inRows(groups, width, rowHeight) {
  const fitting = Math.max(1, Math.floor((width + GAP) / (BOX_WIDTH_MIN + GAP)));
  const columns = Math.min(fitting, groups.length, 4);
  const gap = GAP / 2;
  const boxWidth = (width - gap * (columns - 1)) / columns;
  const boxes = new Map();
  groups.forEach((group, index) => {
    const x = (index % columns) * (boxWidth + gap);
    const y = Math.floor(index / columns) * (rowHeight + gap);
    boxes.set(group.name, layOutBox(group, x, y, boxWidth, rowHeight));
  });
  const rows = Math.ceil(groups.length / columns);
  return { width, height: rows * rowHeight + (rows - 1) * gap, boxes, linked: false };
}

/** Lay out one group's box. Its members lie on an ellipse, with the first at the top. */
function layOutBox(group, x, y, width, height) {
  const count = group.members.length;
  const center = { x: x + width / 2, y: y + PADDING_TOP + verticalRadius(count) };
  const horizontalRadius = Math.min(width / 2 - 52, 106);
  const nodes = new Map();
  group.members.forEach((name, index) => {
    const angle = (2 * Math.PI * index) / count - Math.PI / 2;
    nodes.set(
      name,
      count === 1
        ? { ...center, labelBeside: false }
        : {
            x: center.x + horizontalRadius * Math.cos(angle),
            y: center.y + verticalRadius(count) * Math.sin(angle),
            labelBeside: index === 0,
          },
    );
  });
  return { x, y, width, height, nodes };
}

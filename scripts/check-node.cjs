// npm's scripts preload this. It is JavaScript, because an older Node.js cannot run the TypeScript that follows.
const MIN_NODE = 26;

if (Number.parseInt(process.versions.node, 10) < MIN_NODE) {
  console.error(`Rivulet needs Node.js ${MIN_NODE} or later, and this is ${process.version}.`);
  process.exit(1);
}

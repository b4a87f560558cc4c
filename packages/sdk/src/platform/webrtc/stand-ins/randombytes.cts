// simple-peer needs random strings for its debug log, which is off, and for a channel label, which Rivulet sets itself.
module.exports = (): string => "";

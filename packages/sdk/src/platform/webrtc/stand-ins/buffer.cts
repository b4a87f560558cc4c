// simple-peer only wraps received ArrayBuffers. A view does that without a copy.
module.exports = { Buffer: { from: (data: ArrayBuffer): Uint8Array => new Uint8Array(data) } };

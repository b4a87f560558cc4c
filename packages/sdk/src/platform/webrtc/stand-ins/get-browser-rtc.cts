// All supported browsers have the WebRTC classes without a vendor prefix.
module.exports = (): typeof globalThis => globalThis;

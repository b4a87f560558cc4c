// All supported browsers have the WebRTC classes without a vendor prefix.
// simple-peer calls this while it is imported, which must not throw in an old browser.
module.exports = (): unknown => (typeof globalThis === "object" ? globalThis : null);

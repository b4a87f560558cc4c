// simple-peer's debug log stays off.
module.exports = () => (): void => {};

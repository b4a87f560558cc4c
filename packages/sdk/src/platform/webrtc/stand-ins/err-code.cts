// Rivulet reads none of simple-peer's error codes, and they would overwrite the code of a RivuletError.
module.exports = (error: Error): Error => error;

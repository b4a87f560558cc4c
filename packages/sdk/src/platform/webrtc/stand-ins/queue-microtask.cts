module.exports = (task: () => void): void => queueMicrotask(task);

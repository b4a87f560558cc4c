import { pageShared } from "../platform/page-shared.ts";

/**
 * Lets one script of a page at a time look up and register the Service Worker. If `getRegistration` is called while `register` loads
 * the script, Firefox may show that page the new Service Worker as `redundant` for ever, and drop all messages to it.
 */
export function queueRegistration<Result>(
  container: ServiceWorkerContainer,
  register: () => Promise<Result>,
): Promise<Result> {
  const queues = pageShared("registrations", new WeakMap<object, Promise<unknown>>());
  const result = queues.get(container)?.then(register, register) ?? register();
  queues.set(container, result);
  return result;
}

import { enterNamespaces } from "./namespaces.ts";

/**
 * Traffic between local addresses passes the loopback device, which gets Ethernet's MTU here. The veth pair exists because
 * browsers gather no loopback candidates.
 */
const SET_UP = `
ip link set lo up mtu 1500
ip link add line0 type veth peer name line1
ip address add 10.9.9.1/24 dev line0
ip link set line0 up
ip link set line1 up
ip route add default dev line0`;

/**
 * Runs this program again in its own network namespace, and exits with its status. All traffic there shares a link of this
 * rate with a 50 ms queue, unless the rate is `off`. Returns immediately inside the namespace. Linux, as root, with
 * `ip`, `tc`, `setpriv` and `unshare`.
 */
export async function limitBandwidth(mbit: number | "off"): Promise<void> {
  const queue = mbit === "off" ? "" : `tc qdisc add dev lo root tbf rate ${mbit}mbit burst 64k latency 50ms`;
  await enterNamespaces(`${SET_UP}\n${queue}`);
}

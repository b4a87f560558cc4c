import { BlockList, isIPv6 } from "node:net";

const PRIVATE_NETWORKS = {
  "10.0.0.0": 8,
  "100.64.0.0": 10,
  "127.0.0.0": 8,
  "169.254.0.0": 16,
  "172.16.0.0": 12,
  "192.168.0.0": 16,
  "224.0.0.0": 3,
  "::1": 128,
  "fc00::": 7,
  "fe80::": 10,
  "ff00::": 8,
};

const familyOf = (address: string): "ipv4" | "ipv6" => (isIPv6(address) ? "ipv6" : "ipv4");

const networks = new BlockList();
for (const [first, bits] of Object.entries(PRIVATE_NETWORKS))
  networks.addSubnet(first, bits, familyOf(first));

/** Whether an IP address is not routable on the Internet. */
export function isPrivate(host: string): boolean {
  return networks.check(host, familyOf(host));
}

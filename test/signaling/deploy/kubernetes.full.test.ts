import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after, before, test } from "node:test";
import { readCommand } from "#signaling/config/command.ts";
import { program } from "../../../scripts/setup/programs.ts";
import { makeCertificate } from "../../support/certificate.ts";
import { freePort } from "../../support/free-port.ts";
import { ProxyProcess } from "../../support/signaling/proxy-process.ts";
import { waitFor } from "../../support/wait-for.ts";

const RECIPE = new URL("../../../packages/signaling/deploy/kubernetes.yaml", import.meta.url);
const [statefulSet = "", ...others] = readFileSync(RECIPE, "utf8").split("\n---\n");
const TOKEN = randomUUID();
const COLLECTIONS: Readonly<Record<string, string>> = {
  Namespace: "/api/v1/namespaces",
  StatefulSet: "/apis/apps/v1/namespaces/site/statefulsets",
  ConfigMap: "/api/v1/namespaces/site/configmaps",
  Service: "/api/v1/namespaces/site/services",
  Ingress: "/apis/networking.k8s.io/v1/namespaces/site/ingresses",
};
const NAMESPACE = `apiVersion: v1
kind: Namespace
metadata: { name: site, labels: { pod-security.kubernetes.io/warn: restricted } }`;

let etcd: ProxyProcess | undefined;
let api: ProxyProcess | undefined;

before(async () => {
  etcd = await ProxyProcess.start({
    protocol: "http",
    configure: async (folder, port) => ({
      path: program("etcd"),
      args: [
        `--data-dir=${folder}`,
        `--listen-client-urls=http://127.0.0.1:${port}`,
        `--advertise-client-urls=http://127.0.0.1:${port}`,
        `--listen-peer-urls=http://127.0.0.1:${await freePort()}`,
      ],
    }),
  });
  api = await ProxyProcess.start({
    protocol: "https",
    configure: async (folder, port) => {
      const { certPath, keyPath } = makeCertificate(folder);
      writeFileSync(join(folder, "tokens.csv"), `${TOKEN},operator,1,system:masters`);
      const args = [
        `--etcd-servers=${etcd?.url}`,
        "--bind-address=127.0.0.1",
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        `--secure-port=${port}`,
        `--tls-cert-file=${certPath}`,
        `--tls-private-key-file=${keyPath}`,
        `--token-auth-file=${join(folder, "tokens.csv")}`,
        "--service-account-issuer=https://cluster.example",
        `--service-account-key-file=${certPath}`,
        `--service-account-signing-key-file=${keyPath}`,
      ];
      return { path: program("kube-apiserver"), args };
    },
  });
  await waitFor(async () => (await call("GET", "/readyz")).status === 200, { seconds: 120 });
  await create(NAMESPACE);
});

after(async () => {
  await api?.stop();
  await etcd?.stop();
});

async function call(method: string, path: string, body?: string) {
  const headers = { authorization: `Bearer ${TOKEN}`, "content-type": "application/yaml" };
  const sent = request(`${api?.url}${path}`, { method, headers, rejectUnauthorized: false }).end(body);
  const [response] = await once(sent, "response");
  return { status: response.statusCode, warning: response.headers.warning, body: await text(response) };
}

/** Rejects on an error or a warning. */
async function create(yaml: string) {
  const collection = COLLECTIONS[/^kind: (\w+)/m.exec(yaml)?.[1] ?? ""];
  const { status, warning, body } = await call("POST", `${collection}?fieldValidation=Strict`, yaml);
  assert.equal(status, 201, body);
  assert.equal(warning, undefined);
  return JSON.parse(body);
}

test("Kubernetes accepts the pods under its restricted profile, and the server their variables", async () => {
  await assert.rejects(create(statefulSet.replace("fsGroup", "fsGruop")), /unknown field/);
  const { spec } = await create(statefulSet);
  const variables: { name: string; value: string }[] = spec.template.spec.containers[0].env;
  const env = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
  const readFile = (path: string) => Buffer.from(path.endsWith("url") ? "redis://redis.example" : TOKEN);
  const command = readCommand({ args: [], env, readFile });
  assert.equal(command.type, "run");
  const { manifestKeyFile, policyFile, originMap = [] } = command.options;
  const mounts: { mountPath: string }[] = spec.template.spec.containers[0].volumeMounts;
  for (const path of [manifestKeyFile, policyFile, `${originMap[0]?.split("=")[1]}/`])
    assert.ok(
      mounts.some(({ mountPath }) => path?.startsWith(`${mountPath}/`)),
      path,
    );
});

test("Kubernetes accepts the services and the ingress, which send manifest requests to one pod", async () => {
  const objects = await Promise.all(others.map(create));
  const { paths } = objects.find(({ kind }) => kind === "Ingress").spec.rules[0].http;
  const pods: Record<string, unknown> = {};
  for (const { path, backend } of paths)
    pods[path] = objects.find(({ metadata }) => metadata.name === backend.service.name).spec.selector;
  const first = { "statefulset.kubernetes.io/pod-name": "rivulet-signal-0" };
  assert.deepEqual(pods, { "/manifest": first, "/segments": first, "/": { app: "rivulet-signal" } });
});

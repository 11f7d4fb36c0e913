// The chart's values for what lies outside: the proxies that lead there, the authorities that sign there, and who the hub is there.
import { z } from 'zod'
import { ALL_SOURCES, SOURCE_PATTERN } from '#operator/hub/source-policy.ts'

const httpProxy = (what: string) =>
  z
    .string()
    .regex(/^$|^http:\/\/\S+$/)
    .default('')
    .describe(`HTTP proxy, http://host:port, ${what}. Empty: none.`)

export const Proxy = z
  .strictObject({
    edge: httpProxy(
      'that edge nodes take to the hub; TLS goes through it untouched. Connections within a zone never take it',
    ),
    hub: httpProxy('that the hub takes to https servers that hold models or take copies of them'),
    exceptions: z
      .array(z.string().regex(/^[^\s,]+$/))
      .default([])
      .describe(
        'What the hub reaches without its proxy: names with all below them, addresses, and ranges such as 10.0.0.0/8.',
      ),
  })
  .prefault({})
  .describe('Proxies for outbound connections. The API server is always reached directly.')

export const Authorities = z
  .strictObject({
    configMap: z
      .string()
      .max(253)
      .default('')
      .describe('ConfigMap in the namespace of installation that holds certificates in PEM. Empty: none.'),
    key: z.string().min(1).max(253).default('ca.crt').describe('Key of the ConfigMap.'),
  })
  .prefault({})
  .describe(
    'Certificate authorities that the hub trusts beside the public ones, for https servers that hold models or take copies of them. Edge nodes need none: they trust the hub by its own.',
  )

export const AllowedSources = z
  .array(z.string().max(2048).regex(SOURCE_PATTERN))
  .max(256)
  .default([ALL_SOURCES])
  .describe(
    'The https sources that an EdgeModel may name: `https://host[:port][/path]` allows that path and all below it, `https://*.example.com` all subdomains, `*` everything. Empty: only ConfigMaps. Link-local addresses are always denied.',
  )

const secret = (what: string) => z.string().max(253).default('').describe(`${what} Empty: none.`)

export const Publish = z
  .strictObject({
    registrySecret: secret(
      'Secret of type kubernetes.io/dockerconfigjson, with an entry for each registry that a storageUri with oci:// may name. An entry without a user is for a registry that asks for none; an address with http:// in front is spoken to without TLS.',
    ),
    s3Secret: secret(
      'Secret for every storageUri with s3://, with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and if needed AWS_SESSION_TOKEN, AWS_REGION (us-east-1) and AWS_ENDPOINT_URL, the address of a server that is not of AWS.',
    ),
  })
  .prefault({})
  .describe(
    'Credentials for spec.publishTo of EdgeModels: Secrets in the namespace of installation. The hub speaks to no other servers there. Changed Secrets count within minutes, without a restart.',
  )

/** Kubernetes' own structures, which the API server validates. */
const KubernetesList = z.array(z.record(z.string(), z.unknown()))

export const NetworkPolicy = z
  .strictObject({
    enabled: z
      .boolean()
      .default(false)
      .describe(
        'True: the operator and the hub accept and open only the connections that these values allow, and DNS.',
      ),
    apiServerPorts: z
      .array(z.int().min(1).max(65535))
      .min(1)
      .default([443, 6443])
      .describe(
        'TCP ports that the operator and the hub may connect to, at any address. Must include the port in `kubectl get endpointslice kubernetes`, such as 16443 on MicroK8s.',
      ),
    metricsFrom: KubernetesList.default([{ namespaceSelector: {} }]).describe(
      'Peers, as in a NetworkPolicy, that may read metrics on port 8080. By default every pod. Empty: none.',
    ),
    hubFrom: KubernetesList.default([]).describe(
      "Peers that may connect to the hub's port 8443 besides the operator. A NodePort or load balancer may replace the edge node's address with its own. Empty: all.",
    ),
    hubEgress: KubernetesList.default([
      {
        to: [
          { namespaceSelector: {} },
          { ipBlock: { cidr: '0.0.0.0/0', except: ['169.254.0.0/16'] } },
          { ipBlock: { cidr: '::/0', except: ['fe80::/10'] } },
        ],
      },
    ]).describe(
      'More egress rules of the hub, for model sources, registries, buckets and its proxy. By default everything but link-local addresses. Empty: none. It cannot close apiServerPorts, which include 443: restrict model sources with hub.allowedSources.',
    ),
  })
  .prefault({})
  .describe('NetworkPolicies for the operator and the hub. They need a network plugin that enforces them.')

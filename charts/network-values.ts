// Chart values for external connections: proxies, CAs, allowed model sources, export credentials, NetworkPolicies.
import { z } from 'zod'
import { ALL_SOURCES, SOURCE_PATTERN } from '#federation/storage/http/source-policy.ts'
import { ROUND_EXPORT_URI } from '#hub/export/rounds/layout.ts'
import { TwinsLimits } from '#hub/twins/limits.ts'

const httpProxy = (what: string) =>
  z
    .string()
    .regex(/^$|^http:\/\/\S+$/)
    .default('')
    .describe(`HTTP proxy (http://host:port) ${what}. Empty: none.`)

export const Proxy = z
  .strictObject({
    edge: httpProxy(
      'from edge nodes to the hub. TLS is tunneled unchanged. Never used within a zone. hub.address must then be a name or an IPv4 address',
    ),
    hub: httpProxy('from the hub to HTTPS servers for model downloads and exports'),
    exceptions: z
      .array(z.string().regex(/^[^\s,]+$/))
      .default([])
      .describe(
        'Hosts that the hub reaches without the proxy: domains (with subdomains), addresses and ranges such as 10.0.0.0/8.',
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
      .describe('ConfigMap in the release namespace that holds PEM certificates. Empty: none.'),
    key: z.string().min(1).max(253).default('ca.crt').describe('Key in the ConfigMap.'),
  })
  .prefault({})
  .describe(
    'Additional certificate authorities that the hub trusts for model downloads and exports. Edge nodes need none: they trust the CA of the hub.',
  )

export const AllowedSources = z
  .array(z.string().max(2048).regex(SOURCE_PATTERN))
  .max(256)
  .default([ALL_SOURCES])
  .describe(
    'URLs that the hub may request for the source of an EdgeModel, whatever its scheme, including redirects and token services: `https://host[:port][/path]` allows that path and everything below it, `https://*.example.com` all subdomains, `*` every HTTPS URL. Plain HTTP needs an `http://` entry. Empty: no downloads. Link-local addresses are always denied.',
  )

export const SourceSecrets = z
  .boolean()
  .default(true)
  .describe(
    'If true, the hub may read the Secrets tributary-source-https, -registry, -s3 and -huggingface in any namespace, and uses them for the sources of that namespace. If false, all downloads are anonymous.',
  )

const secret = (what: string) => z.string().max(253).default('').describe(`${what} Empty: none.`)

export const Publish = z
  .strictObject({
    registrySecret: secret(
      'Secret of type kubernetes.io/dockerconfigjson with an entry for each registry that an oci:// storageUri may use. An entry without a user means anonymous access; an http:// prefix disables TLS.',
    ),
    s3Secret: secret(
      'Secret for all s3:// storageUris, with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN, AWS_REGION or AWS_DEFAULT_REGION (us-east-1), AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL (for S3-compatible servers) and AWS_S3_ADDRESSING_STYLE.',
    ),
  })
  .prefault({})
  .describe(
    'Credentials for spec.publishTo of EdgeModels, as Secrets in the release namespace. The hub exports only to servers listed in them. Changes apply within minutes, without a restart.',
  )

export const RoundExport = z
  .strictObject({
    storageUri: z
      .string()
      .max(200)
      .regex(new RegExp(`^$|${ROUND_EXPORT_URI.source}`))
      .default('')
      .describe(
        'Bucket to which the hub writes the rounds of every campaign as JSON lines, such as s3://warehouse/tributary. Empty: none.',
      ),
    s3Secret: secret(
      'Secret for storageUri, with the keys of hub.publish.s3Secret. EdgeModels cannot use it.',
    ),
  })
  .prefault({})
  .describe('Export of rounds for a data warehouse. Set both values or neither.')

/** A list of Kubernetes structures, which the API server validates. */
const KubernetesList = z.array(z.record(z.string(), z.unknown()))

export const NetworkPolicy = z
  .strictObject({
    enabled: z
      .boolean()
      .default(false)
      .describe(
        'If true, the operator and the hub are limited to DNS and the connections that these values allow.',
      ),
    apiServerPorts: z
      .array(z.int().min(1).max(65535))
      .min(1)
      .default([443, 6443])
      .describe(
        'TCP ports that the operator and the hub may connect to, at any address. Must include the port in `kubectl get endpointslice kubernetes`, such as 16443 on MicroK8s.',
      ),
    metricsFrom: KubernetesList.default([{ namespaceSelector: {} }]).describe(
      'NetworkPolicy peers that may read metrics on port 8080. Defaults to all pods. Empty: none.',
    ),
    hubFrom: KubernetesList.default([]).describe(
      "Peers that may connect to the hub's port 8443 besides the operator. A NodePort or load balancer may replace the edge node's address with its own. Empty: all.",
    ),
    twinsFrom: KubernetesList.default([{ namespaceSelector: {} }]).describe(
      'Peers that may connect to the twins API on port 8444. Defaults to all pods. Empty: none.',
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
      'Additional egress rules of the hub, for model sources, registries, buckets and its proxy. Defaults to everything except link-local addresses. Empty: none. apiServerPorts, including 443, stay open: restrict model sources with hub.allowedSources.',
    ),
  })
  .prefault({})
  .describe('NetworkPolicies for the operator and the hub. They need a network plugin that enforces them.')

export const Twins = z
  .strictObject({
    enabled: z
      .boolean()
      .default(true)
      .describe(
        'If true, the hub serves the twins API behind the ClusterIP Service tributary-twins, port 8444.',
      ),
    limits: TwinsLimits,
  })
  .prefault({})
  .describe(
    "The twins API, from which applications read the devices' latest predictions. Callers need the ClusterRole tributary-twins-reader.",
  )

export const Api = z
  .strictObject({
    enabled: z
      .boolean()
      .default(true)
      .describe(
        "If true, the operator serves and registers the API for pushes, pulls and node lists. The API server must reach the operator's pods on port 10250.",
      ),
  })
  .prefault({})
  .describe(
    "The aggregated API behind `kubectl tributary push`, `pull` and `versions`, and the dashboard's lists of nodes.",
  )

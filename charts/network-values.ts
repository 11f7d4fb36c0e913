// The chart's values for what lies outside: the proxies that lead there, the authorities that sign there, and who the hub is there.
import { z } from 'zod'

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

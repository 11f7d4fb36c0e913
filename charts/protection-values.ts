// The values for TLS and bearer tokens on the agent's port.
import { z } from 'zod'

const secret = (what: string, description: string) =>
  z
    .strictObject({
      secretName: z
        .string()
        .max(253)
        .regex(/^$|^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/)
        .default('')
        .describe(`Secret in the release namespace. ${description}`),
    })
    .prefault({})
    .describe(`${what} on the agents' port. The operator copies the keys that collectors need.`)

export const protectionValues = {
  tls: secret('TLS', 'Must contain tls.crt and tls.key, and should contain ca.crt. Empty: plain HTTP.'),
  tokens: secret(
    'Bearer tokens',
    'Must contain the key inference, feedback or both, with one token per line. Without feedback, /feedback accepts an inference token. Empty: no authentication.',
  ),
}

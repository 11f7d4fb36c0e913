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
        .describe(`Secret in the namespace of installation. ${description}`),
    })
    .prefault({})
    .describe(`${what} on the agents' port. Collectors get what they need of it from the operator.`)

export const protectionValues = {
  tls: secret('TLS', 'It has tls.crt and tls.key, and should have ca.crt. Empty: plain HTTP.'),
  tokens: secret(
    'Bearer tokens',
    'It has the keys inference, feedback or both, with one token per line. Without feedback, /feedback takes an inference token. Empty: no authentication.',
  ),
}

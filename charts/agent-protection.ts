// Mounts the TLS and token Secrets that protect the agent's port. The operator gets only some of their keys.
import { variable } from './common.ts'
import { onlyIf, text } from './helm.ts'

const PARTS = [
  { name: 'tls', variable: 'TRIBUTARY_AGENT_TLS_FOLDER', forCollectors: ['tls.crt', 'ca.crt'] },
  { name: 'tokens', variable: 'TRIBUTARY_AGENT_TOKENS_FOLDER', forCollectors: ['inference'] },
] as const
type Part = (typeof PARTS)[number]

const condition = ({ name }: Part): string => `.Values.agent.${name}.secretName`
const mountDir = ({ name }: Part): string => `/etc/tributary/agent-${name}`

export const HAS_TLS = condition(PARTS[0])
export const IS_PROTECTED = `or ${PARTS.map(condition).join(' ')}`

const ifSet = (make: (part: Part) => unknown): string[] =>
  PARTS.map((part) => onlyIf(condition(part), make(part)))

/** Mounts only the keys that a client of the agent needs. With `optional`, a pod starts even if a key is missing. */
const clientKeys = ({ forCollectors }: Part): object => ({
  optional: true,
  items: forCollectors.map((key) => ({ key, path: key })),
})

/** Sources for a projected volume, which puts the client's keys from all configured Secrets into one directory. */
export const clientKeySources = ifSet((part) => ({
  secret: { name: text(`agent.${part.name}.secretName`), ...clientKeys(part) },
}))

const volumes = (options: (part: Part) => object): string[] =>
  ifSet((part) => ({
    name: `agent-${part.name}`,
    secret: { secretName: text(`agent.${part.name}.secretName`), defaultMode: 0o440, ...options(part) },
  }))

const mounts = ifSet((part) => ({ name: `agent-${part.name}`, mountPath: mountDir(part), readOnly: true }))

/** The Secrets are required: an agent must fail to start rather than serve unprotected. */
export const agentProtection = {
  '/spec/template/spec/volumes': volumes(() => ({})),
  '/spec/template/spec/containers/0/volumeMounts': mounts,
  '/spec/template/spec/containers/0/args': ifSet((part) => `--${part.name}-folder=${mountDir(part)}`),
}

/** Gives the operator's pod only those keys of the Secrets that collectors need to call an agent. */
export const operatorProtection = {
  '/spec/template/spec/volumes': volumes(clientKeys),
  '/spec/template/spec/containers/0/volumeMounts': mounts,
  '/spec/template/spec/containers/0/env': ifSet((part) => variable(part.variable, mountDir(part))),
}

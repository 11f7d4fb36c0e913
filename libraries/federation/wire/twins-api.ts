// Names of the twins API that the hub, the operator and the chart share. Applications depend on all of them.

/** The name of the Service. */
export const TWINS_SERVICE = 'tributary-twins'
export const TWINS_PORT = 8444
/** Differs from the edge nodes' audience, so neither side's token is of use on the other side's port. */
export const TWINS_AUDIENCE = 'tributary-twins'
export const TWINS_TLS_SECRET = 'tributary-twins-tls'
/** Holds `ca.crt`. Every service account may read it. */
export const TWINS_CA_CONFIG_MAP = 'tributary-twins-ca'
/** What RBAC must allow a caller. */
export const TWINS_PERMISSION = {
  group: 'tributary.dev',
  resource: 'deviceprofiles',
  subresource: 'twins',
  verb: 'get',
} as const

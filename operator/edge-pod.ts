// What the pods that the operator makes on edge nodes have in common: how little they may, how the hub knows them, and a first container
// that prepares a folder of the node as root.
import { EDGE_TOKEN_SECONDS, TOKEN_AUDIENCE } from '#federation/wire/names.ts'
import type { Container, EnvironmentVariable, Volume } from './kube/resources.ts'

export interface EdgePodSettings {
  image: string
  imagePullPolicy: 'Always' | 'IfNotPresent' | 'Never'
  /** host:port under which edge nodes reach the hub. */
  hubAddress: string
  /** HTTP proxy on the way there; none when it is absent or empty. */
  proxy?: string | undefined
  /** PEM of the CA that signed the hub's certificate. */
  hubCertificateAuthority: string
}

/** User and group that the image runs as. */
const USER = 65532
export const TOKEN_FOLDER = '/var/run/secrets/tributary'

/** For all containers but the first. */
export const podSecurity = {
  runAsNonRoot: true,
  runAsUser: USER,
  runAsGroup: USER,
  fsGroup: USER,
  seccompProfile: { type: 'RuntimeDefault' },
}

export const containerSecurity = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
}

/** The first container: gives a folder, which the kubelet creates for root, to the user of the others. It has no token. */
export function preparation(
  { image, imagePullPolicy }: EdgePodSettings,
  { args = [], ...given }: Pick<Container, 'args' | 'env' | 'resources' | 'volumeMounts'>,
): Container {
  return {
    name: 'prepare-folder',
    image,
    imagePullPolicy,
    args: ['prepare-folder', `--owner=${USER}`, ...args],
    ...given,
    terminationMessagePolicy: 'FallbackToLogsOnError',
    // Root with the two capabilities for this.
    securityContext: {
      runAsNonRoot: false,
      runAsUser: 0,
      runAsGroup: 0,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'], add: ['CHOWN', 'DAC_OVERRIDE'] },
    },
  }
}

/** The token that tells the hub which pod calls. */
export function tokenVolume(expirationSeconds = EDGE_TOKEN_SECONDS): Volume {
  const token = { audience: TOKEN_AUDIENCE, expirationSeconds, path: 'token' }
  return { name: 'token', projected: { sources: [{ serviceAccountToken: token }] } }
}

/** Where the hub is, and who asks. @param subject what the pod is there for */
export function hubEnvironment(
  subject: EnvironmentVariable,
  settings: EdgePodSettings,
): EnvironmentVariable[] {
  return [
    { name: 'TRIBUTARY_HUB_ADDRESS', value: settings.hubAddress },
    { name: 'TRIBUTARY_HUB_CA', value: settings.hubCertificateAuthority },
    ...(settings.proxy ? [{ name: 'HTTPS_PROXY', value: settings.proxy }] : []),
    subject,
    { name: 'TRIBUTARY_NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
    { name: 'TRIBUTARY_POD_UID', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } },
  ]
}

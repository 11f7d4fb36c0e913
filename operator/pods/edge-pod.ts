// Shared parts of the operator's edge pods: security contexts, the hub token and the init container.
import { HUB_CA_ANNOTATION } from '#crds/common/names.ts'
import { EDGE_TOKEN_SECONDS, HUB_CA_FILE, TOKEN_AUDIENCE } from '#federation/wire/protocol.ts'
import type { Container, EnvironmentVariable, Volume } from '../kube/resources.ts'

export interface EdgePodSettings {
  image: string
  imagePullPolicy: 'Always' | 'IfNotPresent' | 'Never'
  /** host:port at which edge nodes reach the hub. */
  hubAddress: string
  /** HTTP proxy for connections to the hub; none if absent or empty. */
  proxy?: string | undefined
  /** PEM of the hub's CAs. It changes during a rotation. */
  hubCertificateAuthority: string
}

/** User and group that the image runs as. */
export const USER = 65532
export const PREPARE_CONTAINER = 'prepare-folder'
export const TOKEN_DIR = '/var/run/secrets/tributary'

/** Applies to all containers except the init container. */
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

/** Init container that chowns the root-owned host directory to the pod's user. It does not mount the token. */
export function buildInitContainer(
  { image, imagePullPolicy }: EdgePodSettings,
  { args = [], ...overrides }: Pick<Container, 'args' | 'env' | 'resources' | 'volumeMounts'>,
): Container {
  return {
    name: PREPARE_CONTAINER,
    image,
    imagePullPolicy,
    args: ['prepare-folder', `--owner=${USER}`, ...args],
    ...overrides,
    terminationMessagePolicy: 'FallbackToLogsOnError',
    // Runs as root, with only the two capabilities that it needs.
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

/** Projected service account token that identifies the pod to the hub, and the CAs that identify the hub. */
export function buildTokenVolume(expirationSeconds = EDGE_TOKEN_SECONDS): Volume {
  const token = { audience: TOKEN_AUDIENCE, expirationSeconds, path: 'token' }
  const items = [
    { path: HUB_CA_FILE, fieldRef: { fieldPath: `metadata.annotations['${HUB_CA_ANNOTATION}']` } },
  ]
  return {
    name: 'token',
    projected: { sources: [{ serviceAccountToken: token }, { downwardAPI: { items } }] },
  }
}

/** Unlike a variable, an annotation can change while the pod runs. */
export function buildTrustAnnotations(settings: EdgePodSettings): Record<string, string> {
  return { [HUB_CA_ANNOTATION]: settings.hubCertificateAuthority }
}

/** Variables with the hub's address and the pod's identity. `subject` names its campaign or profile. */
export function buildHubEnv(subject: EnvironmentVariable, settings: EdgePodSettings): EnvironmentVariable[] {
  return [
    { name: 'TRIBUTARY_HUB_ADDRESS', value: settings.hubAddress },
    { name: 'TRIBUTARY_HUB_CA', value: settings.hubCertificateAuthority },
    ...(settings.proxy ? [{ name: 'HTTPS_PROXY', value: settings.proxy }] : []),
    subject,
    { name: 'TRIBUTARY_NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
    { name: 'TRIBUTARY_POD_UID', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } },
  ]
}

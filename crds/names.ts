// Names that the API group, its objects and everything that reads them share.

export const GROUP = 'tributary.dev'
export const VERSION = 'v1alpha1'
export const API_VERSION = `${GROUP}/${VERSION}`

/** Finalizer on FederatedRounds and EdgeModels: the hub deletes their data before they go. */
export const FINALIZER = `${GROUP}/hub-data`

/** Labels on the pods that the operator makes. A campaign's have federatedRound, edge controllers zone and epoch, collectors deviceProfile. */
export const LABELS = {
  managedBy: 'app.kubernetes.io/managed-by',
  component: 'app.kubernetes.io/component',
  federatedRound: `${GROUP}/federated-round`,
  deviceProfile: `${GROUP}/device-profile`,
  zone: `${GROUP}/zone`,
  epoch: `${GROUP}/epoch`,
} as const

/** On the copies of a FederatedRound that spec.retraining of an EdgeModel makes: of which it is one, and why it was made. */
export const COPY_OF_LABEL = `${GROUP}/copy-of`
export const REASON_ANNOTATION = `${GROUP}/reason`

/** Label on a node: with any value but `false` it keeps the versions that it has of models with `spec.rollout`. */
export const HOLD_LABEL = `${GROUP}/hold`

/** Values of the label `component` on the pods that the operator makes. */
export const COMPONENTS = {
  training: 'training',
  controller: 'edge-controller',
  collector: 'collector',
} as const

// The API group and the labels, annotations and finalizer shared by all components.

export const GROUP = 'tributary.dev'
export const VERSION = 'v1alpha1'
export const API_VERSION = `${GROUP}/${VERSION}`

/** Finalizer on FederatedRounds and EdgeModels; removed once the hub has deleted their data. */
export const FINALIZER = `${GROUP}/hub-data`

/** Pod labels. Campaign pods get federatedRound, edge controllers also zone and epoch, collectors deviceProfile. */
export const LABELS = {
  managedBy: 'app.kubernetes.io/managed-by',
  component: 'app.kubernetes.io/component',
  federatedRound: `${GROUP}/federated-round`,
  deviceProfile: `${GROUP}/device-profile`,
  zone: `${GROUP}/zone`,
  epoch: `${GROUP}/epoch`,
} as const

/** Set on FederatedRounds created by spec.retraining: the campaign that was copied, and the reason. */
export const COPY_OF_LABEL = `${GROUP}/copy-of`
export const REASON_ANNOTATION = `${GROUP}/reason`

/** Node label: any value except `false` keeps the node on its current versions of models with `spec.rollout`. */
export const HOLD_LABEL = `${GROUP}/hold`

/** Values of the `component` label on pods that the operator creates. */
export const COMPONENTS = {
  training: 'training',
  controller: 'edge-controller',
  collector: 'collector',
} as const

// The API group and the labels, annotations and finalizer shared by all components.

export const GROUP = 'tributary.dev'
export const VERSION = 'v1alpha1'
export const API_VERSION = `${GROUP}/${VERSION}`

/** Finalizer on FederatedRounds and EdgeModels; removed once the hub has deleted their data. */
export const FINALIZER = `${GROUP}/hub-data`

/**
 * The name of the objects that `helm test` creates. They get no finalizer: Helm may leave them behind, and a finalizer
 * would then block an uninstall. Instead, the operator deletes their data in the hub once the objects are gone.
 */
export const HELM_TEST_NAME = 'tributary-helm-test'

/** Campaign pods get federatedRound. Edge controllers also get zone and epoch. Collectors get deviceProfile. */
export const LABELS = {
  managedBy: 'app.kubernetes.io/managed-by',
  component: 'app.kubernetes.io/component',
  federatedRound: `${GROUP}/federated-round`,
  deviceProfile: `${GROUP}/device-profile`,
  zone: `${GROUP}/zone`,
  epoch: `${GROUP}/epoch`,
  replacedIn: `${GROUP}/replaced-in`,
  settingsHash: `${GROUP}/settings-hash`,
  origin: `${GROUP}/origin`,
} as const

/** Metadata of a campaign that spec.retraining created: the original campaign, and the reason to retrain. */
export const COPY_OF_LABEL = `${GROUP}/copy-of`
export const REASON_ANNOTATION = `${GROUP}/reason`
/** With the value "true", nodes use the split of a retraining. Copies that 0.4.0 created lack it and keep their split. */
export const RETRAINS_ANNOTATION = `${GROUP}/retrains`

/**
 * Marks a FederatedRound as a refit, which repeats another campaign on nearly all samples. The value is the other
 * campaign's name. A refit holds out too few samples for a reliable score, so its scores are hidden.
 */
export const REFIT_ANNOTATION = `${GROUP}/refit-of`

/** On a retraining, or a restored FederatedRound: the release whose defaults its original began with. */
export const DEFAULTS_ANNOTATION = `${GROUP}/defaults-of`

/** On a FederatedRound: why the center runs it, for the owners of sites. */
export const PURPOSE_ANNOTATION = `${GROUP}/purpose`

/** On a Namespace, with the value "true": the chart's admission policies give host access only to Tributary's own pods. */
export const SHARED_NODES_LABEL = `${GROUP}/shared-nodes`

/** A Lease in Tributary's namespace, whose renewTime is the moment of the last backup. */
export const BACKUP_LEASE = 'tributary-backup'

/** On a FederatedRound or Secret that `tributary restore` wrote: the UID of the object in the backup. */
export const RESTORED_FROM_ANNOTATION = `${GROUP}/restored-from`

/** On an agent's pod that starts beside its predecessor. */
export const SURGE_LABEL = `${GROUP}/surge`

/** On a CampaignRecord: the name of its FederatedRound. */
export const CAMPAIGN_LABEL = `${GROUP}/campaign`

/** With the value "true", exempts a CampaignRecord from pruning. */
export const KEEP_ANNOTATION = `${GROUP}/keep`

/** On the operator's pods: the hub's CAs in PEM, which the kubelet passes to the running pod as a file. */
export const HUB_CA_ANNOTATION = `${GROUP}/hub-ca`

/** Staged rollouts leave a node's model versions unchanged if the node has this label and it is not `false`. */
export const HOLD_LABEL = `${GROUP}/hold`

/** Values of the `component` label on pods that the operator creates. */
export const COMPONENTS = {
  training: 'training',
  controller: 'edge-controller',
  collector: 'collector',
} as const

export const TRAINER_CONTAINER = 'trainer'

/** Selectors see this label on every Site, with its name as the value. */
export const SITE_LABEL = `${GROUP}/site`
/** On every probe pod of `tributary preflight`, with the ID of its run. */
export const PROBE_LABEL = `${GROUP}/preflight`
/** On a Site: what a running `tributary preflight` asks of it, as JSON. */
export const PREFLIGHT_ANNOTATION = `${GROUP}/preflight`

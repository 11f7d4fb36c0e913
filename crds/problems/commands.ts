// Commands that advice offers. {name} is the object that has the problem; see `Values` for the other placeholders.

export const HUB_LOG = 'kubectl logs -n {system} statefulset/tributary-hub --tail=50'
export const OPERATOR_LOG = 'kubectl logs -n {system} deployment/tributary-operator --tail=50'
export const DESCRIBE_NODE = 'kubectl describe node {node}'
export const LIST_NODES = 'kubectl get nodes --show-labels'
export const LIST_BUDGETS = 'kubectl get pb -n {namespace} -o wide'
export const CORRECT_ACCOUNT = 'kubectl patch pb -n {namespace} {name} --type=json -p {patch}'

export const DESCRIBE_CAMPAIGN = 'kubectl describe fr -n {namespace} {name}'
export const EDIT_CAMPAIGN = 'kubectl edit fr -n {namespace} {name}'
export const LIST_PODS = 'kubectl get pods -n {namespace} -l tributary.dev/federated-round={uid} -o wide'
export const PREFLIGHT = 'kubectl tributary preflight -n {namespace} fr/{name}'
export const EDIT_PROFILE = 'kubectl edit devprof -n {namespace} {profile}'
export const WHY_MODEL = 'kubectl tributary why -n {namespace} em/{model}'
export const LIST_VERSIONS = 'kubectl tributary versions -n {namespace} {model}'

export const DESCRIBE_MODEL = 'kubectl describe em -n {namespace} {name}'
export const EDIT_MODEL = 'kubectl edit em -n {namespace} {name}'
export const VERSIONS = 'kubectl tributary versions -n {namespace} {name}'
export const rollout = (action: string): string => `kubectl tributary rollout ${action} -n {namespace} {name}`
/** A command that changes something is offered only where the next step has no condition. */
export const SHOW_ROLLOUT = rollout('status --watch=false')
export const FOLLOW = ['No action is needed. Follow the rollout.', rollout('status')] as const

export const DESCRIBE_PROFILE = 'kubectl describe devprof -n {namespace} {name}'
export const EDIT_OWN_PROFILE = 'kubectl edit devprof -n {namespace} {name}'
export const COLLECTORS = '-n {namespace} -l tributary.dev/device-profile={uid}'
export const COLLECTOR_LOGS = `kubectl logs ${COLLECTORS} --prefix --tail=20`
export const DESCRIBE_SITE = 'kubectl describe sites.tributary.dev {node}'

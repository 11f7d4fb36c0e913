// The optional PriorityClass of the pods that serve. It does not affect the OOM killer; see util/process/oom-score.ts.
import { labels } from './common.ts'
import { renderTemplate } from './helm.ts'

export const priorityClassTemplate = (): string =>
  renderTemplate({
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    metadata: { name: 'tributary-serving', labels: labels('agent') },
    description:
      "Tributary's agents and collectors are scheduled before training pods, and evicted after them.",
    value: 1000,
    // An agent must never displace the node's own workloads.
    preemptionPolicy: 'Never',
  })

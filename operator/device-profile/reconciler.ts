import type { DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ensureObject } from '#operator/kube/apply.ts'
import { daemonSets } from '#operator/kube/resources.ts'
import { summarizeProfile } from '#crds/problems/attention/attention.ts'
import { withAttention } from '../runtime/attention.ts'
import type { Reconciler } from '../runtime/reconcile.ts'
import { deviceProfiles } from '../runtime/custom-resources.ts'
import { AgentAccess } from './agent-access.ts'
import type { CollectorPodSettings } from './daemon-set.ts'
import { decide, deriveEvents } from './decide.ts'
import type { Action } from './decide.ts'
import { observe } from './observe.ts'
import type { Observation, Sources } from './observe.ts'

export interface ActContext {
  client: KubeClient
  /** Absent when collectors are disabled. */
  collectors?: CollectorPodSettings | undefined
}

export function deviceProfileReconciler(
  sources: Sources,
  { client, collectors }: ActContext,
): Reconciler<Observation, DeviceProfileStatus, Action> {
  const protection = collectors?.agentProtection
  const access = protection && new AgentAccess({ ...sources, client, protection })
  return {
    type: deviceProfiles,
    observe: (ref) => observe(sources, collectors, ref),
    subject: (observed) => observed.profile,
    decide: (observed) => withAttention(decide(observed), summarizeProfile),
    transitions: deriveEvents,
    // Collectors must still be deployed if a quota rejects the Secret, or the hub is down.
    isOptional: ({ kind }) => kind === 'syncAgentAccess' || kind === 'applyTwinPlan',
    act: async (action, { profile: { namespace }, collection }) => {
      if (action.kind === 'syncAgentAccess') {
        await access?.sync(namespace)
        return
      }
      if (action.kind === 'applyTwinPlan') {
        await sources.hub.applyTwinPlan(action.plan)
        return
      }
      if (action.kind === 'apply') {
        await ensureObject(client, daemonSets, { desired: action.desired, observed: collection?.daemonSet })
        return
      }
      const { name, uid } = action
      await client.delete(daemonSets, { namespace, name }, { uid })
    },
  }
}

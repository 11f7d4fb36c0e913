// Operator mutants. Each injects one common reconciler bug by replacing text in source files.

export interface Edit {
  /** Relative to the repository root. */
  file: string
  from: string
  to: string
}

export interface Mutant {
  name: string
  edits: readonly Edit[]
  /** The scenario expected to expose the bug. */
  scenario: string
  /** Selects the fault plans whose description contains any of these strings. Empty if the bug needs no fault. */
  plans: readonly string[]
}

const DELETION = 'operator/federated-round/deletion.ts'
const DECIDE = 'operator/federated-round/decide.ts'
const ACT = 'operator/federated-round/act.ts'
const APPLY = 'operator/kube/apply.ts'
const CACHE = 'operator/kube/cache.ts'
const CONTROLLER = 'operator/kube/controller.ts'
const FINALIZERS = 'operator/runtime/finalizers.ts'

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'pods get random names',
    scenario: 'campaign',
    plans: ['delay at ADDED Pod'],
    edits: [
      {
        file: 'operator/federated-round/participants/participants.ts',
        from: '`${campaign.uid}/${node}`',
        to: '`${campaign.uid}/${node}/${performance.now()}`',
      },
    ],
  },
  {
    name: 'pods are created only on the start event',
    scenario: 'campaign',
    plans: ['500 at POST pods', 'reset at POST pods'],
    edits: [
      {
        file: DECIDE,
        from: '    ...createPods(observation, wanted),\n',
        to: "    ...(observation.hub.kind === 'known' && observation.hub.state.known ? [] : createPods(observation, wanted)),\n",
      },
    ],
  },
  {
    name: 'pods are deleted by name, without a precondition',
    scenario: 'campaign',
    plans: [],
    edits: [{ file: ACT, from: 'name: action.name }, { uid: action.uid })', to: 'name: action.name })' }],
  },
  {
    name: 'actions run before the status is written',
    scenario: 'campaign',
    plans: [],
    edits: [
      {
        file: 'operator/runtime/reconcile.ts',
        from: '  if (status) {\n    const write',
        to: '  for (const action of actions) await reconciler.act(action, observation)\n  if (status) {\n    const write',
      },
    ],
  },
  {
    name: 'a FederatedRound loses its finalizer before the hub deletes its data',
    scenario: 'campaign',
    plans: [],
    edits: [
      {
        file: DELETION,
        from: "[{ kind: 'expectNoPods' }, ...actions, ...planFinalize(observed)]",
        to: "[{ kind: 'expectNoPods' }, ...planFinalize(observed), ...actions]",
      },
      {
        file: DELETION,
        from: "observed.hub.kind === 'known' ? [{ kind: 'deleteCampaign'",
        to: "listAllPods(observed).length === 0 ? [{ kind: 'deleteCampaign'",
      },
    ],
  },
  {
    name: 'an EdgeModel loses its finalizer before the hub deletes its data',
    scenario: 'model',
    plans: [],
    edits: [
      {
        file: 'operator/edge-model/decide.ts',
        from: "[{ kind: 'deleteModel', uid: model.uid }, { kind: 'removeFinalizer' }]",
        to: "[{ kind: 'removeFinalizer' }, { kind: 'deleteModel', uid: model.uid }]",
      },
    ],
  },
  {
    name: 'the finalizer is added after the hub gets the plan',
    scenario: 'replaced',
    plans: [],
    edits: [
      {
        file: DECIDE,
        from: '[...finalizer, ...planned]',
        to: '[...planned, ...finalizer]',
      },
    ],
  },
  {
    name: 'a conflict is ignored',
    scenario: 'campaign',
    plans: ['409 at PATCH federatedrounds', '409 at PATCH edgemodels'],
    edits: [
      {
        file: CONTROLLER,
        from: 'const retryInMs = Math.round(queue.fail(key, atLeastMs))',
        to: 'const retryInMs = isConflict(error) ? (queue.done(key), 0) : Math.round(queue.fail(key, atLeastMs))',
      },
    ],
  },
  {
    name: 'a failed reconcile is not retried',
    scenario: 'campaign',
    plans: ['500 at PATCH edgemodels', '500 at PATCH federatedrounds/digits #', '500 at DELETE pods'],
    edits: [
      {
        file: CONTROLLER,
        from: 'const retryInMs = Math.round(queue.fail(key, atLeastMs))',
        to: 'const retryInMs = (queue.done(key), Math.round(atLeastMs ?? 0))',
      },
    ],
  },
  {
    name: 'objects deleted during a watch outage stay in the cache',
    scenario: 'repaired',
    plans: ['drop at DELETED Pod'],
    edits: [
      {
        file: CACHE,
        from: 'if (!this.#seen.has(key)) this.#drop(key, object)',
        to: 'if (!this.#seen.has(key) && !this.#isSynced) this.#drop(key, object)',
      },
    ],
  },
  {
    name: 'relists are ignored',
    scenario: 'campaign',
    plans: ['drop at MODIFIED FederatedRound', 'drop at MODIFIED EdgeModel', 'drop at ADDED'],
    edits: [
      {
        file: CACHE,
        from: '          this.#put(object, transform)\n        }',
        to: '          if (!this.#isSynced) this.#put(object, transform)\n        }',
      },
    ],
  },
  {
    name: 'a failed watch is not restarted',
    scenario: 'campaign',
    plans: ['drop at MODIFIED FederatedRound', 'drop at ADDED'],
    edits: [
      {
        file: 'operator/kube/watch.ts',
        from: '    if (!interruption) continue\n',
        to: '    if (result.failure) break\n    if (!interruption) continue\n',
      },
    ],
  },
  {
    name: 'the status is written on every reconcile',
    scenario: 'profile',
    plans: [],
    edits: [{ file: APPLY, from: 'if (equalValues(status, old)) return observed', to: '' }],
  },
  {
    name: 'the status is written without a version check',
    scenario: 'profile',
    plans: [],
    edits: [
      {
        file: APPLY,
        from: 'const metadata = { name, namespace, uid, resourceVersion }\n',
        to: 'const metadata = { name, namespace, uid, ...(resourceVersion === undefined && { resourceVersion }) }\n',
      },
    ],
  },
  {
    name: 'pods have no owner',
    scenario: 'campaign',
    plans: [],
    edits: [
      {
        file: 'operator/federated-round/training-pod/training-pod.ts',
        from: 'ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: false }]',
        to: 'ownerReferences: [owner].slice(1)',
      },
    ],
  },
  {
    name: 'a stale read is trusted when a finalizer is removed',
    scenario: 'campaign',
    plans: ['older at GET federatedrounds', 'oldest at GET federatedrounds', 'absent at GET'],
    edits: [
      {
        file: FINALIZERS,
        from: "if (object?.metadata.uid !== ref.uid) throw staleReadError(type, ref, 'is missing')",
        to: 'if (object?.metadata.uid !== ref.uid) return',
      },
      {
        file: FINALIZERS,
        from: "if (!object.metadata.finalizers?.includes(FINALIZER)) throw staleReadError(type, ref, 'lacks the finalizer')",
        to: '',
      },
    ],
  },
  {
    name: 'errors from removing a finalizer are ignored',
    scenario: 'campaign',
    plans: ['500 at PATCH federatedrounds/digits #', 'reset at PATCH federatedrounds/digits #'],
    edits: [
      {
        file: APPLY,
        from: 'if (error instanceof ApiError && error.isNotFound) return',
        to: 'if (error instanceof ApiError) return',
      },
    ],
  },
  {
    name: 'a round is finalized although the cache lacks some pods',
    scenario: 'replaced',
    plans: ['delay at ADDED Pod'],
    edits: [{ file: DELETION, from: "[{ kind: 'expectNoPods' }, ", to: '[' }],
  },
  {
    name: 'a round is finalized although deleting its pods failed',
    scenario: 'replaced',
    plans: ['500 at DELETE pods', '409 at DELETE pods'],
    edits: [
      {
        file: DELETION,
        from: 'if (listAllPods(observed).length === 0)',
        to: 'if (listAllPods(observed).length >= 0)',
      },
      { file: DELETION, from: "[{ kind: 'expectNoPods' }, ...actions", to: '[...actions' },
    ],
  },
  {
    name: 'an unreachable hub is treated as empty',
    scenario: 'campaign',
    plans: ['refuse at getCampaign'],
    edits: [
      {
        file: 'operator/federated-round/observe.ts',
        from: 'hub: await tryHubCall(() => sources.hub.getCampaign(campaign.uid)),',
        to: 'hub: await tryHubCall(() => sources.hub.getCampaign(campaign.uid).catch(() => CampaignState.fromPartial({ uid: campaign.uid }))),',
      },
      {
        file: 'operator/federated-round/observe.ts',
        from: 'import { ModelState_Phase as Phase }',
        to: 'import { CampaignState, ModelState_Phase as Phase }',
      },
    ],
  },
  {
    name: 'an edge controller pod is created before its epoch is sent',
    scenario: 'zones',
    plans: [],
    edits: [
      {
        file: 'operator/runtime/reconcile.ts',
        from: '  if (status) {\n    const write',
        to: "  for (const action of actions) if ((action as { kind: string }).kind === 'createEdgeController') await reconciler.act(action, observation)\n  if (status) {\n    const write",
      },
    ],
  },
  {
    name: 'a failed training pod is not replaced',
    scenario: 'repaired',
    plans: [],
    edits: [{ file: DECIDE, from: " || (phase === 'Failed' && (reason === '' || !isFresh))", to: '' }],
  },
]

export const NO_MUTANT: Mutant = { name: 'none, for comparison', scenario: '', plans: [], edits: [] }

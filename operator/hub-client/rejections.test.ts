import { status as Code, type ServiceError } from '@grpc/grpc-js'
import { expect, it } from 'vitest'
import type { Condition } from '#crds/common/kubernetes.ts'
import { buildConditions, buildKstatusConditions, hubUnreachable } from '../runtime/conditions.ts'
import { federatedRounds } from '../runtime/custom-resources.ts'
import type { ObjectIdentity } from '../runtime/types.ts'
import { type HubResult, tryHubCall } from './hub-result.ts'
import { reportRejections } from './rejections.ts'
import { HubError, OtherReleaseError } from './rpc.ts'

interface Seen {
  hub: HubResult<unknown>
}

interface Status {
  conditions: Condition[]
  attention?: string | undefined
}

const summarize = ({ conditions }: Status): string | undefined => conditions[0]?.reason

const fail = (code: Code | Error): Promise<never> =>
  Promise.reject(code instanceof Error ? code : new HubError({ code, details: 'no' } as ServiceError))

/** An object that wants `wanted` while the hub is known. Each pass returns its conditions and the actions that ran. */
function createObject() {
  const world = {
    generation: 1,
    wanted: ['createPod', 'writeAccount', 'plan'],
    readError: undefined as Code | Error | undefined,
    planError: undefined as Code | undefined,
    status: undefined as Status | undefined,
  }
  let now = 0
  const reconciler = reportRejections<Seen, Status, { kind: string }>(
    {
      type: federatedRounds,
      observe: async () => ({ hub: await tryHubCall(async () => world.readError && fail(world.readError)) }),
      subject: () => ({ ...({ name: 'a', uid: 'a' } as ObjectIdentity), ...world }),
      decide: ({ hub }) => {
        const ready =
          hub.kind === 'known'
            ? ({ status: 'True', reason: 'Admitted', message: '' } as const)
            : hubUnreachable(hub.message)
        const inputs = [{ type: 'Ready', ...ready }, ...buildKstatusConditions(ready, false)]
        const conditions = buildConditions(inputs, world.status?.conditions, { ...world, now: (now += 1000) })
        return {
          status: { conditions, attention: summarize({ conditions }) },
          actions: hub.kind === 'known' ? world.wanted.map((kind) => ({ kind })) : [],
        }
      },
      transitions: () => [],
      act: async ({ kind }) => (kind === 'plan' && world.planError ? fail(world.planError) : undefined),
    },
    {
      getHub: ({ hub }) => hub,
      setHub: (_, hub) => ({ hub }),
      summarize,
      lasting: 'plan',
      prerequisite: 'writeAccount',
    },
  )
  const pass = async (): Promise<string> => {
    const observed = await reconciler.observe({ name: 'a' })
    if (!observed) throw new Error('unreachable: the object exists')
    const { status = world.status, actions = [] } = reconciler.decide(observed)
    world.status = status
    for (const action of actions) await reconciler.act(action, observed).catch(() => undefined)
    const conditions = status?.conditions.map((each) => `${each.type}=${each.status} ${each.reason}`)
    return `${conditions?.join(', ')}: ${actions.map(({ kind }) => kind).join(' ')}`
  }
  return { world, pass }
}

const REJECTED = 'Ready=False HubRejected, Stalled=True HubRejected'
const WORKING = 'Ready=True Admitted: createPod writeAccount plan'

it.each([
  [Code.PERMISSION_DENIED, `${REJECTED}: `],
  [Code.INVALID_ARGUMENT, `${REJECTED}: `],
  [Code.UNAVAILABLE, 'Ready=Unknown HubUnreachable, Reconciling=True HubUnreachable: '],
  [new OtherReleaseError('no'), 'Ready=Unknown HubOutdated, Reconciling=True HubOutdated: '],
])('reports a read that fails with %s as %s', async (readError, expected) => {
  const { world, pass } = createObject()
  world.readError = readError
  expect(await pass()).toBe(expected)
  expect(expected).toContain(` ${world.status?.attention}: `)
})

it('repeats only the rejected call, with a stable status, until the spec is corrected', async () => {
  const { world, pass } = createObject()
  world.planError = Code.FAILED_PRECONDITION
  await pass()
  expect(await pass()).toBe(`${REJECTED}: writeAccount plan`)
  const { status } = world
  await pass()
  expect(world.status).toEqual(status)
  Object.assign(world, { generation: 2, planError: undefined })
  await pass()
  expect(world.status).toEqual(status)
  expect(await pass()).toBe(WORKING)
})

it('does not publish after a rejected plan, even if an outage comes between', async () => {
  const { world, pass } = createObject()
  world.planError = Code.FAILED_PRECONDITION
  await pass()
  Object.assign(world, { wanted: ['publish'], readError: Code.UNAVAILABLE })
  await pass()
  world.readError = undefined
  expect(await pass()).toBe(`${REJECTED}: `)
})

it('does not report a failure that may pass', async () => {
  const { world, pass } = createObject()
  world.planError = Code.UNAVAILABLE
  await pass()
  expect(await pass()).toBe(WORKING)
})

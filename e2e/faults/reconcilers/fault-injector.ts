// Injects a plan's only fault. The fault fires when a request, event or hub call matches the plan's target.
import type { FaultProxy } from '#operator/kube/testing/fault-proxy.ts'
import type { EventFate, Fault, ProxiedRequest } from '#operator/kube/testing/fault-rules.ts'
import { isWatch } from '#operator/kube/testing/fault-rules.ts'
import type { History } from './history.ts'
import type { HubFate } from './faulty-hub-client.ts'
import type { Plan } from './plan.ts'
import { parsePath } from './tracker.ts'
import type { Tracker } from './tracker.ts'

/** Long enough for the watch to miss events, short enough to run many plans. */
const LOST_FOR_MS = 120
const DELAY_MS = 1_000
/** The number of changes that a stale list is missing. */
const LIST_BEHIND = 3

export interface FaultInjector {
  readonly hit: boolean
  /** True while an event is being delayed. The operator has not seen that event yet. */
  readonly isHolding: boolean
  call: (method: string, detail: string) => HubFate
}

export interface InjectorContext {
  proxy: FaultProxy
  tracker: Tracker
  history: History
  crash: () => void
}

export function installFault(plan: Plan | undefined, parts: InjectorContext): FaultInjector {
  const { proxy, tracker } = parts
  let isHit = false
  const eventDelay = new EventDelay()
  const shouldFire = (on: Plan['on'], key: string): boolean => {
    if (isHit || plan?.on !== on || plan.target !== key) return false
    isHit = true
    return true
  }
  proxy.add({
    match: { watch: true },
    fault: {
      kind: 'events',
      fate: (event) => (shouldFire('event', tracker.event(event)) ? toEventFate(plan, eventDelay) : 'pass'),
    },
  })
  // This rule never matches. It assigns each request its key exactly once, before the fault rule is evaluated.
  let requestKey = ''
  proxy.add({
    match: {
      watch: false,
      request: (request) => {
        requestKey = tracker.request(request)
        return false
      },
    },
    fault: { kind: 'reset' },
  })
  const target = plan?.on === 'write' || plan?.on === 'read' ? plan : undefined
  if (target) {
    const fault: Fault[] = []
    proxy.add({
      match: {
        watch: false,
        request: (request) => {
          if (!shouldFire(target.on, requestKey)) return false
          fault.push(toProxyFault(target, request, parts))
          return true
        },
      },
      fault: lazyFault(() => fault[0]),
      times: 1,
    })
  }
  return {
    get hit() {
      return isHit
    },
    get isHolding() {
      return eventDelay.isHolding
    },
    call: (method, detail) => {
      const key = tracker.call(method, detail)
      return plan?.on === 'call' && shouldFire('call', key) ? plan.fault : 'pass'
    },
  }
}

/** Wraps a fault whose details are only known when it fires. */
function lazyFault(fault: () => Fault | undefined): Fault {
  return new Proxy(
    { kind: 'reset' },
    {
      get: (empty, field) => Reflect.get(fault() ?? empty, field) as unknown,
    },
  )
}

class EventDelay {
  #until = 0

  begin(milliseconds: number): void {
    this.#until = performance.now() + milliseconds
  }

  get isHolding(): boolean {
    return performance.now() < this.#until
  }
}

function toEventFate(plan: Plan | undefined, eventDelay: EventDelay): EventFate {
  switch (plan?.fault) {
    case 'drop':
      return { lostForMs: LOST_FOR_MS }
    case 'delay':
      eventDelay.begin(DELAY_MS)
      return { delayMs: DELAY_MS }
    case 'twice':
      return 'twice'
    default:
      return 'pass'
  }
}

type Target = Plan & { on: 'write' | 'read' }

function toProxyFault(
  plan: Target,
  request: ProxiedRequest,
  { proxy, history, crash }: InjectorContext,
): Fault {
  if (plan.on === 'read') return staleReadFault(plan.fault, request, history)
  switch (plan.fault) {
    case '409':
      return { kind: 'status', status: 409, reason: 'Conflict' }
    case '429':
      return { kind: 'status', status: 429, retryAfterSeconds: 1 }
    case '500':
      return { kind: 'status', status: 500 }
    case 'crashBefore':
      return { kind: 'crash', committed: false, crash }
    case 'crashAfter': {
      const stale = 'thenStale' in plan ? plan.thenStale : undefined
      const crashWithStaleList = (): void => {
        if (stale) serveStaleList(stale, proxy, history)
        crash()
      }
      return { kind: 'crash', committed: true, crash: crashWithStaleList }
    }
    default:
      return { kind: plan.fault }
  }
}

function staleReadFault(
  fault: (Plan & { on: 'read' })['fault'],
  { path }: ProxiedRequest,
  history: History,
): Fault {
  const { resource, name } = parsePath(path)
  const body =
    fault === 'absent' ? undefined : history.olderObject(resource, name, fault === 'older' ? 1 : Infinity)
  return body ? { kind: 'answer', body } : { kind: 'status', status: 404, reason: 'NotFound' }
}

/** Serves a stale response to the next list request. The watch that follows replays the later changes. */
function serveStaleList(resource: string, proxy: FaultProxy, history: History): void {
  const body = history.olderList(resource, LIST_BEHIND)
  if (!body) return
  proxy.add({
    match: {
      method: 'GET',
      request: ({ path }) => !isWatch(path) && isListRequest(path, resource),
    },
    fault: { kind: 'answer', body },
    times: 1,
  })
}

function isListRequest(path: string, resource: string): boolean {
  const parsed = parsePath(path)
  return parsed.resource === resource && parsed.name === ''
}

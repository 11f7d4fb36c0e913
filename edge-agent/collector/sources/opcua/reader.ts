// Subscribes to a sensor's nodes. Every subscription message, even a keep-alive, confirms the current values.
import {
  AttributeIds,
  type ClientSession,
  type ClientSubscription,
  CreateMonitoredItemsRequest,
  DataChangeNotification,
  MonitoringMode,
  type NotificationMessage,
  StatusChangeNotification,
  TimestampsToReturn,
  createMonitoredItemsLimit,
} from 'node-opcua-client'

import { sleep } from '#util/sleep.ts'
import type { Problem } from '../../problems.ts'
import { decodeVariant, readNamespaces, resolveNode } from './nodes.ts'
import { type Change, SILENT_MS, type SensorValues } from './values.ts'
import { type Link, OpcUaConnection, type OpcUaOptions, SETUP_MS } from './connection.ts'

const PUBLISHING_MS = 250
const KEEPALIVE_MS = 500
const LIFETIME_MS = 60_000
/** The queue holds ten seconds of samples, for servers that publish less often than requested. */
const EVERY_CHANGE = { samplingInterval: 100, queueSize: 100, discardOldest: true }
const NEWEST_CHANGE = { samplingInterval: PUBLISHING_MS, queueSize: 1, discardOldest: true }
/** If the server's keep-alive period is longer than this, periodic reads confirm the values instead. */
const PROBE_MS = 1_000
/** A subscription is considered dead if it is silent for its keep-alive period plus this time. */
const DEAD_MS = 10_000

export class OpcUaReader extends OpcUaConnection {
  readonly #values: SensorValues
  /** Time of the last confirmation, on the monotonic clock. Undefined without a subscription. */
  #confirmedMs: number | undefined

  constructor(options: OpcUaOptions, values: SensorValues) {
    super(options)
    this.#values = values
  }

  override get problem(): Problem | undefined {
    const { address } = this.options
    if (super.problem) return super.problem
    if (performance.now() - (this.#confirmedMs ?? Infinity) > SILENT_MS) {
      const message = `${address}: the server has confirmed no values for more than ${SILENT_MS / 1000} s`
      return { reason: 'SourceUnreachable', message }
    }
    const { problem } = this.#values
    if (problem === undefined) return undefined
    return { reason: 'ValuesUnavailable', message: `${address}: ${problem}` }
  }

  protected override async serve(session: ClientSession, link: Link): Promise<never> {
    const subscription = await link.wait(
      session.createSubscription2({
        requestedPublishingInterval: PUBLISHING_MS,
        requestedMaxKeepAliveCount: KEEPALIVE_MS / PUBLISHING_MS,
        requestedLifetimeCount: LIFETIME_MS / PUBLISHING_MS,
        publishingEnabled: true,
      }),
      SETUP_MS,
    )
    // The server may have changed the requested publishing interval and keep-alive count.
    const periodMs = subscription.publishingInterval * subscription.maxKeepAliveCount
    const deadMs = Math.min(DEAD_MS + periodMs, 2 ** 31 - 1)
    const watchdog = setTimeout(() => {
      link.end(`the server has confirmed no values for ${Math.round(deadMs / 1000)} s`)
    }, deadMs)
    subscription.on('terminated', () => link.end('the server ended the subscription'))
    subscription.on('raw_notification', (message) => {
      if (message.notificationData?.some((data) => data instanceof StatusChangeNotification))
        link.end('the server ended the subscription')
      watchdog.refresh()
      this.#confirm(extractChanges(message), link)
    })
    this.#confirmedMs = performance.now()
    try {
      const probing = periodMs > PROBE_MS ? [this.#probe(session, link)] : []
      return await Promise.race([this.#monitor(session, subscription, link), ...probing])
    } finally {
      link.end('the subscription is closed')
      clearTimeout(watchdog)
      this.#confirmedMs = undefined
      this.#values.reset()
    }
  }

  #confirm(changes: readonly Change[], link: Link): void {
    if (link.signal.aborted) return
    this.#confirmedMs = performance.now()
    this.#values.confirm(changes)
  }

  async #probe(session: ClientSession, link: Link): Promise<never> {
    for (;;) {
      await sleep(KEEPALIVE_MS, link.signal)
      await link.wait(session.read({ nodeId: 'Server_ServerStatus_State', attributeId: AttributeIds.Value }))
      this.#confirm([], link)
    }
  }

  /** Retries rejected nodes, which may appear later when a program is downloaded to the PLC. */
  async #monitor(session: ClientSession, subscription: ClientSubscription, link: Link): Promise<never> {
    const add = async (nodes: number[]) =>
      await link.wait(this.#addItems(session, subscription, nodes), SETUP_MS)
    let rejected = await add([...this.#values.nodeIds.keys()])
    this.markConnected()
    for (;;) {
      await this.waitForRetry(link)
      if (rejected.length > 0) rejected = await add(rejected)
    }
  }

  /** Returns the nodes that cannot be monitored. A node's index is its client handle. */
  async #addItems(
    session: ClientSession,
    { subscriptionId }: ClientSubscription,
    nodes: readonly number[],
  ): Promise<number[]> {
    const { nodeIds, isStepped } = this.#values
    const namespaces = await readNamespaces(session)
    const rejected: number[] = []
    const reject = (node: number, cause: string) => {
      rejected.push(node)
      this.#values.markUnavailable(node, cause)
    }
    const itemsToCreate = nodes.flatMap((node) => {
      const nodeId = resolveNode(nodeIds[node] ?? '', namespaces)
      if (typeof nodeId === 'string') {
        reject(node, nodeId)
        return []
      }
      const requestedParameters = { ...(isStepped ? EVERY_CHANGE : NEWEST_CHANGE), clientHandle: node }
      const itemToMonitor = { nodeId, attributeId: AttributeIds.Value }
      return [{ itemToMonitor, requestedParameters, monitoringMode: MonitoringMode.Reporting }]
    })
    if (itemsToCreate.length === 0) return rejected
    // Call the service directly, because the library's monitored items report changes late and one at a time.
    const service = session as ClientSession & Parameters<typeof createMonitoredItemsLimit>[1]
    const timestampsToReturn = TimestampsToReturn.Both
    const request = new CreateMonitoredItemsRequest({ subscriptionId, timestampsToReturn, itemsToCreate })
    const { results } = await createMonitoredItemsLimit(await readItemsPerCall(session), service, request)
    for (const [index, { requestedParameters }] of itemsToCreate.entries()) {
      const status = results?.[index]?.statusCode
      if (!status?.isGoodish()) reject(requestedParameters.clientHandle, status?.name ?? 'no result')
    }
    return rejected
  }
}

/** Returns 0 if the server declares no limit. */
async function readItemsPerCall(session: ClientSession): Promise<number> {
  const nodeId = 'Server_ServerCapabilities_OperationLimits_MaxMonitoredItemsPerCall'
  const { value } = await session.read({ nodeId, attributeId: AttributeIds.Value })
  return typeof value.value === 'number' ? value.value : 0
}

function extractChanges({ notificationData, publishTime }: NotificationMessage): Change[] {
  const items = (notificationData ?? []).flatMap((data) =>
    data instanceof DataChangeNotification ? (data.monitoredItems ?? []) : [],
  )
  return items.map(({ clientHandle, value: { value, statusCode, serverTimestamp, sourceTimestamp } }) => {
    // Only the difference between two server times is used, so the server's clock need not be accurate.
    const changeTime = serverTimestamp ?? sourceTimestamp
    return {
      node: clientHandle,
      ageMs: publishTime && changeTime ? publishTime.getTime() - changeTime.getTime() : 0,
      value: decodeVariant(value),
      badStatus: statusCode.isGoodish() ? undefined : statusCode.name,
      isOverflow: statusCode.hasOverflowBit,
    }
  })
}

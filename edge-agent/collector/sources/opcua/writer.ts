// Writes to the actuator nodes of one server. Validates payloads on connect, before a fail-safe is needed. Each node
// has at most one write in flight, and a timeout ends the connection, so old values never overwrite newer ones.
import {
  AccessLevelFlag,
  AttributeIds,
  type ClientSession,
  DataType,
  type NodeId,
  Variant,
  VariantArrayType,
} from 'node-opcua-client'

import type { Problem } from '../../problems.ts'
import { readNamespaces, resolveNode } from './nodes.ts'
import { MismatchError, encodeOutput, encodePayload, isWritableType } from './encode.ts'
import { type Link, OpcUaConnection, type OpcUaOptions, getFirstLine } from './connection.ts'

/** One actuator's node. */
export interface Output {
  readonly nodeId: string
  /** Payloads from the manifest, keyed by field name. Any other payload is a model output. */
  readonly payloads: Readonly<Record<string, string>>
}

interface Connected {
  readonly session: ClientSession
  readonly link: Link
  /** A string value explains why the node cannot be written. */
  readonly nodes: Map<Output, Node | string>
}

interface Node {
  readonly nodeId: NodeId
  readonly dataType: DataType
  /** Why writes will probably fail. They are still attempted, because only the server can decide. */
  readonly obstacle: string | undefined
}

interface Write {
  readonly output: Output
  readonly payload: string
}

export class OpcUaWriter extends OpcUaConnection {
  readonly #outputs: readonly Output[]
  /** Why the last write of an output failed. */
  readonly #writeErrors = new Map<Output, string>()
  /** Per node id: the newest write, and a promise that resolves when that write finishes. */
  readonly #queues = new Map<string, { readonly newest: Write; readonly settled: Promise<void> }>()
  #connected: Connected | undefined

  /** @param outputs the caller may add to this list until the connection opens */
  constructor(options: OpcUaOptions, outputs: readonly Output[]) {
    super(options)
    this.#outputs = outputs
  }

  /** Identifies the current connection: a new object after each reconnect, undefined while disconnected. */
  get connection(): object | undefined {
    return this.#connected
  }

  getOutputProblem(output: Output): Problem | undefined {
    if (this.problem) return this.problem
    const node = this.#connected?.nodes.get(output)
    const problem =
      (typeof node === 'object' ? findMismatch(output, node) : node) ?? this.#writeErrors.get(output)
    return problem === undefined ? undefined : this.#toProblem(output, problem)
  }

  /** Returns a problem if the payload does not fit the node's type. Returns undefined if the type is unknown. */
  checkPayload(output: Output, payload: string): Problem | undefined {
    const node = this.#connected?.nodes.get(output)
    try {
      if (typeof node === 'object') encode({ output, payload }, node)
      return undefined
    } catch (error) {
      return this.#toProblem(output, getFirstLine(error))
    }
  }

  /** Resolves when the server accepts the value. Rejects if a newer write supersedes this one while it is queued. */
  async write(output: Output, payload: string): Promise<void> {
    const connected = this.#connected
    if (!connected) throw new Error(this.problem?.message ?? 'not connected to the server yet')
    const newest = { output, payload }
    const before = this.#queues.get(output.nodeId)?.settled ?? Promise.resolve()
    const written = before.then(async () => {
      if (this.#queues.get(output.nodeId)?.newest !== newest) throw new Error('superseded by a newer value')
      await this.#send(connected, newest)
    })
    this.#queues.set(output.nodeId, { newest, settled: written.catch(() => {}) })
    await written
  }

  protected override async serve(session: ClientSession, link: Link): Promise<never> {
    const connected: Connected = { session, link, nodes: new Map() }
    try {
      await this.#inspect(connected)
      this.#connected = connected
      this.markConnected()
      // Poll, because a new PLC program can change the nodes. Polling also detects a hung server early.
      for (;;) {
        await this.waitForRetry(link)
        await this.#inspect(connected)
      }
    } finally {
      this.#connected = undefined
    }
  }

  #toProblem({ nodeId }: Output, problem: string): Problem {
    return { reason: 'PayloadMismatch', message: `${this.options.address}: ${nodeId}: ${problem}` }
  }

  async #inspect({ session, link, nodes }: Connected): Promise<void> {
    const namespaces = await link.wait(readNamespaces(session))
    for (const output of this.#outputs) {
      const nodeId = resolveNode(output.nodeId, namespaces)
      nodes.set(output, typeof nodeId === 'string' ? nodeId : await link.wait(describeNode(session, nodeId)))
    }
  }

  async #send({ session, link, nodes }: Connected, write: Write): Promise<void> {
    link.signal.throwIfAborted()
    const { output } = write
    try {
      const node = nodes.get(output) ?? 'node has not been inspected yet'
      if (typeof node === 'string') throw new MismatchError(node)
      const { nodeId, dataType } = node
      const value = new Variant({ dataType, arrayType: VariantArrayType.Scalar, value: encode(write, node) })
      const status = await link.wait(
        session.write({ nodeId, attributeId: AttributeIds.Value, value: { value } }),
      )
      if (!status.isGoodish()) throw new MismatchError(`the server rejected a write: ${status.name}`)
      this.#writeErrors.delete(output)
    } catch (error) {
      if (error instanceof MismatchError) this.#writeErrors.set(output, error.message)
      // End the connection, because the write may still be in flight.
      else link.end(getFirstLine(error))
      throw error
    }
  }
}

/** Returns the node's type, or a string that explains why the node cannot be written. */
async function describeNode(session: ClientSession, nodeId: NodeId): Promise<Node | string> {
  const { DataType: typeId, Value, ValueRank, UserAccessLevel } = AttributeIds
  const [type, current, rank, access] = await session.read(
    [typeId, Value, ValueRank, UserAccessLevel].map((attributeId) => ({ nodeId, attributeId })),
  )
  if (!type?.statusCode.isGoodish())
    return `node is not a variable on the server: ${type?.statusCode.name ?? ''}`
  // A type that cannot be resolved is treated as abstract.
  const declared = await session.getBuiltInDataType(nodeId).catch(() => DataType.Variant)
  const dataType = resolveConcreteType(declared, current?.value.dataType)
  if (!isWritableType(DataType[dataType]))
    return `node has type ${DataType[dataType]}: choose a node with a number, a Boolean or a String`
  return { nodeId, dataType, obstacle: findObstacle(rank?.value.value, access?.value.value) }
}

/** Abstract types such as Number resolve to Variant. Servers then expect the type of the current value. */
function resolveConcreteType(declared: DataType, current = DataType.Null): DataType {
  if (declared !== DataType.Variant && declared !== DataType.Null) return declared
  return current === DataType.Null ? DataType.Double : current
}

function findObstacle(rank: unknown, access: unknown): string | undefined {
  if (typeof rank === 'number' && rank >= 0) return 'node is an array: choose a node with a single value'
  if (typeof access === 'number' && (access & AccessLevelFlag.CurrentWrite) === 0)
    return 'node is read-only: grant this user write access'
  return undefined
}

function findMismatch(output: Output, node: Node): string | undefined {
  try {
    for (const payload of Object.values(output.payloads)) encode({ output, payload }, node)
    return node.obstacle
  } catch (error) {
    return getFirstLine(error)
  }
}

/** Errors may quote manifest payloads, but never a model's output. */
function encode({ output, payload }: Write, { dataType }: Node): unknown {
  const field = Object.keys(output.payloads).find((name) => output.payloads[name] === payload)
  try {
    return (field === undefined ? encodeOutput : encodePayload)(payload, DataType[dataType])
  } catch (error) {
    const subject = field === undefined ? "the model's output" : `${field}.payload ${JSON.stringify(payload)}`
    throw new MismatchError(`${subject} does not fit: ${getFirstLine(error)}`)
  }
}

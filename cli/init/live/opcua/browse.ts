// Lists the variables below a node of an OPC UA server, within limits on depth and count.
import {
  BrowseDirection,
  type ClientSession,
  NodeClass,
  type NodeId,
  type ReferenceDescription,
  resolveNodeId,
  AttributeIds,
} from 'node-opcua-client'
import { readNamespaces, resolveNode } from '#edge-agent/collector/sources/opcua/nodes.ts'
import { formatList } from '#util/text/shorten.ts'
import { MAX_PROPERTIES } from '../sensor.ts'

export interface Variable {
  readonly nodeId: NodeId
  /** The ID with its namespace's URI, which a restart of the server does not change. */
  readonly field: string
  /** The browse names below the first node. */
  readonly path: readonly string[]
}

export interface Browsed {
  readonly name: string
  readonly variables: readonly Variable[]
  readonly isComplete: boolean
}

export const LIMITS = { depth: 5, nodes: 1000 }
const HAS_PROPERTY = resolveNodeId('HasProperty').toString()
const ALL_FIELDS = 0x3f

export async function browseMachine(
  session: ClientSession,
  wanted: string | undefined,
  label: string | undefined,
): Promise<Browsed> {
  const namespaces = await readNamespaces(session)
  const root = await findRoot(session, wanted, namespaces)
  const queue = [{ nodeId: root.nodeId, path: [] as string[], isVariable: root.isVariable }]
  const seen = new Set([root.nodeId.toString()])
  let isComplete = true
  // The queue grows while it is read.
  for (const { nodeId, path } of queue) {
    const byId = new Map(
      (await listChildren(session, nodeId)).map((child) => [child.nodeId.toString(), child]),
    )
    const children = [...byId].flatMap(([id, child]) => (seen.has(id) ? [] : child))
    const room = path.length < LIMITS.depth ? LIMITS.nodes - queue.length : 0
    isComplete &&= children.length <= room
    for (const child of children.slice(0, room)) {
      seen.add(child.nodeId.toString())
      queue.push({
        nodeId: child.nodeId,
        path: [...path, child.browseName.name ?? ''],
        isVariable: child.nodeClass.valueOf() === NodeClass.Variable.valueOf(),
      })
    }
  }
  const variables = queue
    .filter(({ isVariable }) => isVariable)
    // The limit on properties must not drop the label.
    .sort((one, other) => Number(other.path.at(-1) === label) - Number(one.path.at(-1) === label))
    .map(({ nodeId, path }) => ({
      nodeId,
      path: path.length > 0 ? path : [root.name],
      field: formatNode(nodeId, namespaces),
    }))
  return {
    name: root.name,
    variables: variables.slice(0, MAX_PROPERTIES),
    isComplete: isComplete && variables.length <= MAX_PROPERTIES,
  }
}

/** `wanted` is a node ID, or browse names below Objects that are joined by /. */
async function findRoot(session: ClientSession, wanted = '', namespaces: readonly unknown[]) {
  const found = /^(?:nsu?|[isgb])=/.test(wanted)
    ? resolveNode(wanted, namespaces)
    : await followNames(session, wanted)
  if (typeof found === 'string') throw new Error(`--browse ${wanted}: ${found}`)
  const [name, nodeClass] = await session.read(
    [AttributeIds.BrowseName, AttributeIds.NodeClass].map((attributeId) => ({ nodeId: found, attributeId })),
  )
  if (!name?.statusCode.isGoodish())
    throw new Error(`--browse ${wanted}: the server answers ${name?.statusCode.name}`)
  return {
    nodeId: found,
    name: (name.value.value as { name: string }).name,
    isVariable: nodeClass?.value.value === NodeClass.Variable,
  }
}

async function followNames(session: ClientSession, path: string): Promise<NodeId | string> {
  let nodeId = resolveNodeId('ObjectsFolder')
  for (const name of path.split('/')) {
    const children = await listChildren(session, nodeId)
    const child = children.find(({ browseName }) => browseName.name === name)
    const names = children
      .filter((each) => each.nodeId.namespace > 0)
      .map(({ browseName }) => browseName.name ?? '')
    if (!child)
      return `expected the ID or the path of one machine, such as ns=2;i=1 or Plant/Pump1; here the server has ${formatList(names, 20) || 'no nodes'}`
    ;({ nodeId } = child)
  }
  return nodeId
}

/** Properties, such as a unit or a range, are no readings. */
async function listChildren(session: ClientSession, nodeId: NodeId): Promise<ReferenceDescription[]> {
  const request = {
    nodeId,
    referenceTypeId: 'HierarchicalReferences',
    includeSubtypes: true,
    browseDirection: BrowseDirection.Forward,
    nodeClassMask: NodeClass.Object + NodeClass.Variable,
    resultMask: ALL_FIELDS,
  }
  session.requestedMaxReferencesPerNode = LIMITS.nodes
  let result = await session.browse(request)
  const all = [...(result.references ?? [])]
  while ((result.continuationPoint as Buffer | null)?.length) {
    const isEnough = all.length > LIMITS.nodes || !result.references?.length
    result = await session.browseNext(result.continuationPoint, isEnough)
    if (isEnough) break
    all.push(...(result.references ?? []))
  }
  if (!result.statusCode.isGoodish())
    throw new Error(
      `--browse: the server answers ${result.statusCode.name} for the children of ${nodeId.toString()}`,
    )
  return all.filter(({ referenceTypeId }) => referenceTypeId.toString() !== HAS_PROPERTY)
}

function formatNode(nodeId: NodeId, namespaces: readonly unknown[]): string {
  const uri = namespaces[nodeId.namespace]
  const text = nodeId.toString()
  if (nodeId.namespace === 0 || typeof uri !== 'string') return text
  return `nsu=${uri.replaceAll('%', '%25').replaceAll(';', '%3B')};${text.slice(text.indexOf(';') + 1)}`
}

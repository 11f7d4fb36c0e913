// Converts node ids and values between the manifest's format and the OPC UA library's format.
import {
  AttributeIds,
  type ClientSession,
  DataType,
  type NodeId,
  VariableIds,
  type Variant,
  VariantArrayType,
  coerceNodeId,
  resolveNodeId,
} from 'node-opcua-client'

/** OPC 10000-6, 5.1.12: semicolons inside the URI are percent-encoded, so a literal semicolon ends the URI. */
const WITH_URI = /^nsu=([^;]+);([isgb]=.+)$/

/** Call for each session: a server may renumber its namespaces after a restart. */
export async function readNamespaces(session: ClientSession): Promise<readonly unknown[]> {
  const nodeId = coerceNodeId(VariableIds.Server_NamespaceArray)
  const { value } = await session.read({ nodeId, attributeId: AttributeIds.Value })
  return Array.isArray(value.value) ? (value.value as unknown[]) : []
}

/** Returns the node id, or a string that explains why it cannot be resolved. */
export function resolveNode(text: string, namespaces: readonly unknown[]): NodeId | string {
  const [, uri, identifier] = WITH_URI.exec(text) ?? []
  try {
    if (uri === undefined) return resolveNodeId(text)
    // Accept unencoded URIs too, because some tools display them that way.
    const index = namespaces.indexOf(namespaces.includes(uri) ? uri : decodeURIComponent(uri))
    return index < 0 ? 'the server has no such namespace' : coerceNodeId(identifier, index)
  } catch {
    return 'not a valid node id: expected a form such as ns=2;s=Speed or nsu=urn:press;i=1001'
  }
}

/** Flattens arrays of any dimension and converts 64-bit integers to numbers. */
export function decodeVariant({ dataType, arrayType, value }: Variant): unknown {
  if (value === null || value === undefined) return undefined
  const decode = (element: unknown) => {
    if (dataType !== DataType.Int64 && dataType !== DataType.UInt64) return element
    const [high, low] = element as [number, number]
    return (dataType === DataType.Int64 ? high | 0 : high) * 2 ** 32 + low
  }
  return arrayType === VariantArrayType.Scalar
    ? decode(value)
    : Array.from(value as ArrayLike<unknown>, decode)
}

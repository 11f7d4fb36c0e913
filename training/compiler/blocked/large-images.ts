/* Recognizes a compiled graph of a model with large images (see `isLargeImage`) from its declared shapes. */
import type { GraphProto } from 'onnx-buf'

import { isLargeImage } from '../../operators/common/window.ts'
import { getDeclaredShape } from './rewriting.ts'

export function hasLargeImages(graph: GraphProto): boolean {
  const graphs = listGraphs(graph)
  const declared = graphs.flatMap(({ input, valueInfo }) => [...input, ...valueInfo])
  const shapes = new Map(declared.map((info) => [info.name, getDeclaredShape(info)]))
  const nodes = graphs.flatMap(({ node }) => node)
  // A training graph gathers its batch from the samples, and declares only their shape.
  const sources = new Map(
    nodes.filter(({ opType }) => opType === 'Gather').map(({ input, output }) => [output[0], input[0]]),
  )
  return nodes.some(({ opType, input: [x = ''] }) => {
    return opType === 'Conv' && isLargeImage(shapes.get(x) ?? shapes.get(sources.get(x) ?? '') ?? [])
  })
}

function listGraphs(graph: GraphProto): GraphProto[] {
  return [
    graph,
    ...graph.node.flatMap(({ attribute }) => attribute.flatMap(({ g }) => (g ? listGraphs(g) : []))),
  ]
}

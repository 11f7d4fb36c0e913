/*
 * Keeps one graph loaded at a time. A model without an image or audio input has its frozen weights inside each graph,
 * as older nodes expect, and sessions cannot share them. Reloading a graph changes no result.
 */
import { collectGarbage } from '#util/process/memory.ts'

import type { LoadedGraph } from '../loaded-graph.ts'

/** Lets a trainer read its graphs again. Trainers that never run at the same time may share the slot. */
export interface Reloading {
  readonly slot: GraphSlot
  readonly trainingStep: () => Promise<Uint8Array>
  readonly evaluation: () => Promise<Uint8Array>
}

/** A second copy of a smaller graph takes too little memory to justify reloading in every round. */
export const MIN_RELOADED_BYTES = 16 * 2 ** 20

/** Frees what preparing a file left behind, before ONNX Runtime makes its own copies of the weights. */
export async function withoutGarbage(preparing: Promise<Uint8Array>): Promise<Uint8Array> {
  const file = await preparing
  collectGarbage()
  return file
}

export class GraphSlot {
  #current: { readonly load: unknown; readonly graph: LoadedGraph } | undefined

  /** Returns the graph that `load` gives. It is valid until another one is requested. */
  async take<Graph extends LoadedGraph>(load: () => Promise<Graph>): Promise<Graph> {
    if (this.#current?.load === load) return this.#current.graph as Graph
    await this.release()
    // Loading leaves copies of the weights behind, and V8 does not feel their pressure.
    collectGarbage()
    const graph = await load()
    this.#current = { load, graph }
    collectGarbage()
    return graph
  }

  async release(): Promise<void> {
    const current = this.#current
    this.#current = undefined
    await current?.graph.release()
  }
}

import type { InferenceSession } from 'onnxruntime-node'

/** @param threads number of intra-op threads */
export function sessionOptions(threads: number): InferenceSession.SessionOptions {
  return {
    intraOpNumThreads: threads,
    interOpNumThreads: 1,
    executionMode: 'sequential',
    // Memory patterns would allocate a second block beside the arena. That doubles memory use and gains no speed.
    enableMemPattern: false,
    // Idle threads sleep, because spinning would take a core from other workloads on the node.
    extra: { session: { intra_op: { allow_spinning: '0' } } },
    // Suppress logging, which could quote sample data. Errors are still thrown.
    logSeverityLevel: 4,
  }
}

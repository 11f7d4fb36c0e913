/* Repeats a step over time. Short sequences are unrolled. Long sequences use Scan to keep the graph small. */
import type { GraphBuilder } from '../../graph/builder.ts'
import { type Attribute, int, ints } from '../../graph/graph.ts'

export interface Recurrence {
  steps: number
  /** Rows per step, which is the batch size. */
  rows: number
  /** If true, runs from the last time step to the first. */
  backwards: boolean
  /** The initial states, each [rows, …]. */
  states: readonly string[]
  /** Per-step inputs, [steps · rows, …] in time order. */
  sequences: readonly string[]
  step: (builder: GraphBuilder, values: StepValues) => StepResult
}

interface StepValues {
  states: readonly string[]
  /** This step's slice, [rows, …], of each sequence. */
  elements: readonly string[]
}

/** Each value must be the output of a node in the step. ONNX Runtime's Scan mishandles inputs returned as is. */
interface StepResult {
  states: readonly string[]
  outputs: readonly string[]
}

export interface RecurrenceResult {
  /** The final states. */
  states: readonly string[]
  /** The outputs of all steps, [steps · rows, …] in time order. */
  outputs: readonly string[]
}

/** In benchmarks with 12 or more steps, Scan ran at least as fast as unrolling and loaded three times faster. */
const MAX_UNROLLED = 8

export function emitRecurrence(builder: GraphBuilder, recurrence: Recurrence): RecurrenceResult {
  return recurrence.steps <= MAX_UNROLLED ? emitUnrolled(builder, recurrence) : emitScan(builder, recurrence)
}

function emitUnrolled(builder: GraphBuilder, recurrence: Recurrence): RecurrenceResult {
  const { steps, backwards, sequences, step } = recurrence
  const parts = sequences.map((sequence) => {
    if (steps === 1) return [sequence]
    return builder.addMultiOutput('Split', [sequence], steps, { axis: int(0), num_outputs: int(steps) })
  })
  const times = Array.from({ length: steps }, (_, time) => time)
  let { states } = recurrence
  const outputs: (readonly string[])[] = []
  for (const time of backwards ? times.toReversed() : times) {
    const stepped = step(builder, { states, elements: parts.map((part) => part[time] ?? '') })
    states = stepped.states
    outputs[time] = stepped.outputs
  }
  const joined = (outputs[0] ?? []).map((_, index) => {
    const ofSteps = outputs.map((ofStep) => ofStep[index] ?? '')
    return steps === 1 ? (ofSteps[0] ?? '') : builder.add('Concat', ofSteps, { axis: int(0) })
  })
  return { states, outputs: joined }
}

function emitScan(builder: GraphBuilder, recurrence: Recurrence): RecurrenceResult {
  const { steps, rows, backwards, sequences, states } = recurrence
  const stacked = sequences.map((sequence) => builder.reshape(sequence, [steps, rows, -1]))
  const { body, outputs } = buildScanBody(builder, recurrence)
  const direction = backwards ? 1 : 0
  const results = builder.addMultiOutput('Scan', [...states, ...stacked], states.length + outputs, {
    body,
    num_scan_inputs: int(sequences.length),
    scan_input_directions: ints(sequences.map(() => direction)),
    scan_output_directions: ints(Array<number>(outputs).fill(direction)),
  })
  return {
    states: results.slice(0, states.length),
    outputs: results.slice(states.length).map((result) => builder.reshape(result, [steps * rows, -1])),
  }
}

function buildScanBody(builder: GraphBuilder, recurrence: Recurrence): { body: Attribute; outputs: number } {
  const { rows, states, sequences, step } = recurrence
  const body = builder.body()
  const inputs = (values: readonly string[], base: string): string[] =>
    values.map(() => {
      const name = body.fresh(base)
      body.inputs.push({ name, type: 'float32', shape: [rows, ''] })
      return name
    })
  const before = inputs(states, 'state')
  const stepped = step(body, { states: before, elements: inputs(sequences, 'element') })
  const after = [...stepped.states, ...stepped.outputs]
  // A value that is both a state and an output needs two distinct names.
  const names = after.map((name, index) =>
    after.indexOf(name) < index ? body.add('Identity', [name]) : name,
  )
  const { nodes, initializers } = body
  const outputs = names.map((name) => ({ name }))
  return {
    body: { kind: 'graph', value: { inputs: body.inputs, outputs, initializers, nodes } },
    outputs: stepped.outputs.length,
  }
}

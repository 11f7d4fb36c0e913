// The types of campaign. Shared code asks a campaign's type what it needs and allows, and never tests which type it is.
// What a type does is in one module per program, in the directories campaign-types/ of the operator, the hub and the
// training pod. After you add a row here, the type check names every table that lacks it.
import type { LocalTraining } from './wire/generated/tributary.ts'

/** What follows from `spec.task.type`, whichever engine computes it. */
export interface TaskTraits {
  /** What a round waits for. */
  readonly collects: 'Updates' | 'Evaluations' | 'Statistics'
  /** If false, the campaign has one round, in which each node responds once and nothing is uploaded or merged. */
  readonly hasUpdates: boolean
  readonly needsModel: boolean
  readonly hasMetrics: boolean
  /** Whether the result can become a version of the EdgeModel. */
  readonly publishes: boolean
}

const TASKS = {
  Training: { collects: 'Updates', hasUpdates: true, needsModel: true, hasMetrics: true, publishes: true },
  Evaluation: {
    collects: 'Evaluations',
    hasUpdates: false,
    needsModel: true,
    hasMetrics: true,
    publishes: false,
  },
  Statistics: {
    collects: 'Statistics',
    hasUpdates: false,
    needsModel: false,
    hasMetrics: false,
    publishes: false,
  },
} as const satisfies Record<string, TaskTraits>

export type TaskName = keyof typeof TASKS

/** What follows from `spec.trainer.type`. */
interface EngineTraits {
  /** The field of a plan's and an assignment's LocalTraining that has the engine's settings, and so identifies it. */
  readonly settingsField?: keyof LocalTraining
  /** Whether nodes run graphs that the hub's compiler has built from the model. */
  readonly hasGraphs: boolean
  /** Whether Tributary's readers build the samples, so that the model's data settings and the data checks apply. */
  readonly usesReaders: boolean
  /** Such code needs permission to run, has its own log, and can hang or fail by itself. */
  readonly runsUserCode: boolean
  /** Whether a node can drop its training in order to evaluate. */
  readonly isInterruptible: boolean
  /** If false, a training loss of 0 means that the node has reported none. */
  readonly alwaysReportsLoss: boolean
  /** Whether assignments carry the number of rounds and the time that the node has. */
  readonly needsLimits: boolean
  /** Whether an update is a vector of integers that are added exactly. Each round declares its length. */
  readonly sumsIntegers: boolean
  /** Whether a campaign keeps only the model's input and output. It then surveys all columns, whatever scales are known. */
  readonly replacesModel: boolean
}

interface Features {
  readonly simulation: boolean
  readonly sampleWeights: boolean
  readonly classWeights: boolean
  readonly adapters: boolean
  readonly rowsGuarantee: boolean
  /** Nodes record what they have trained on, so that a retraining can train on their newest rows. */
  readonly history: boolean
}

/** The groups of fields that a site sends only for some types. site-agent/disclosure/ describes and enforces them. */
export type Disclosure =
  | 'update'
  | 'histograms'
  | 'training'
  | 'initial'
  | 'metrics'
  | 'sums'
  | 'cells'
  | 'state'
  | 'columns'
  | 'trainer'

/** Parts of the text with which a site asks its owner for approval. */
interface Words {
  /** What a node computes, unless the operators of its graphs show that. */
  readonly computation?: string
  /** What an update of that many values contains. */
  readonly update: (values: number) => string
  readonly metrics: string
}

interface Row extends TaskTraits, EngineTraits {
  readonly task: TaskName
  /** The value of `spec.trainer.type`. */
  readonly trainer: string
  readonly allows: Features
  /** Why nodes do not evaluate the model's quantized .tflite form. Absent if they can. */
  readonly withoutQuantizedForm?: string
  /** Why no node trains alone for comparison. Absent if they do. */
  readonly notCompared?: 'NoTraining' | 'ContainerTrainer'
  readonly sends: readonly Disclosure[]
  readonly words: Words
}

const NO_FEATURES = {
  simulation: false,
  sampleWeights: false,
  classWeights: false,
  adapters: false,
  rowsGuarantee: false,
  history: false,
} as const satisfies Features

const describeChange = (values: number): string => `the change of the ${values} shared parameters`

const BUILTIN = {
  trainer: 'Builtin',
  hasGraphs: true,
  usesReaders: true,
  runsUserCode: false,
  isInterruptible: true,
  alwaysReportsLoss: true,
  needsLimits: false,
  sumsIntegers: false,
  replacesModel: false,
  words: { update: describeChange, metrics: 'loss, metrics' },
} as const

const CONTAINER = {
  trainer: 'Container',
  settingsField: 'trainer',
  hasGraphs: false,
  usesReaders: false,
  runsUserCode: true,
  isInterruptible: false,
  alwaysReportsLoss: false,
  needsLimits: true,
  sumsIntegers: false,
  replacesModel: false,
  allows: NO_FEATURES,
  withoutQuantizedForm: 'a container trainer neither evaluates nor calibrates a quantized form',
  words: {
    computation: "the trainer's own code",
    update: describeChange,
    metrics: "the trainer's loss, declared metrics",
  },
} as const

const ROWS = {
  BuiltinTraining: {
    task: 'Training',
    ...TASKS.Training,
    ...BUILTIN,
    allows: {
      simulation: true,
      sampleWeights: true,
      classWeights: true,
      adapters: true,
      rowsGuarantee: true,
      history: true,
    },
    sends: ['update', 'training', 'initial', 'metrics', 'sums', 'state', 'columns'],
  },
  ContainerTraining: {
    task: 'Training',
    ...TASKS.Training,
    ...CONTAINER,
    notCompared: 'ContainerTrainer',
    sends: ['update', 'training', 'initial', 'metrics', 'sums', 'state', 'trainer'],
  },
  TreeTraining: {
    task: 'Training',
    ...TASKS.Training,
    ...BUILTIN,
    trainer: 'Trees',
    settingsField: 'trees',
    hasGraphs: false,
    alwaysReportsLoss: false,
    sumsIntegers: true,
    replacesModel: true,
    allows: { ...NO_FEATURES, simulation: true, sampleWeights: true, classWeights: true, history: true },
    withoutQuantizedForm: 'trees have no quantized form',
    sends: ['update', 'histograms', 'training', 'initial', 'metrics', 'sums', 'state', 'columns'],
    words: {
      computation: 'histograms for boosted trees',
      update: () => 'histograms of the gradients and rows in each bin of each column, for each open leaf',
      metrics: 'loss, metrics',
    },
  },
  Evaluation: {
    task: 'Evaluation',
    ...TASKS.Evaluation,
    ...BUILTIN,
    allows: { ...NO_FEATURES, simulation: true, sampleWeights: true },
    notCompared: 'NoTraining',
    sends: ['metrics', 'sums', 'state', 'columns'],
  },
  ContainerEvaluation: {
    task: 'Evaluation',
    ...TASKS.Evaluation,
    ...CONTAINER,
    notCompared: 'NoTraining',
    sends: ['metrics', 'sums', 'state', 'trainer'],
  },
  Statistics: {
    task: 'Statistics',
    ...TASKS.Statistics,
    ...BUILTIN,
    hasGraphs: false,
    allows: { ...NO_FEATURES, simulation: true },
    notCompared: 'NoTraining',
    sends: ['cells', 'columns'],
  },
} as const satisfies Record<string, Row>

type Rows = typeof ROWS
export type CampaignTypeName = keyof Rows

/** The names of the types whose row has these values. */
export type TypesWith<Values> = {
  [Name in CampaignTypeName]: Rows[Name] extends Values ? Name : never
}[CampaignTypeName]

/** The engines that can run a task. */
export type TrainerName<Name extends TaskName = TaskName> = Rows[TypesWith<{ task: Name }>]['trainer']
export type SettingsField = Rows[TypesWith<{ settingsField: string }>]['settingsField']

export interface CampaignType extends Row {
  readonly name: CampaignTypeName
  readonly trainer: TrainerName
  readonly settingsField?: SettingsField
}

const TYPES = (Object.keys(ROWS) as CampaignTypeName[]).map((name) => getType(name))

export const TASK_NAMES = Object.keys(TASKS) as TaskName[]
export const TRAINER_NAMES = [...new Set(TYPES.map(({ trainer }) => trainer))]
export const SETTINGS_FIELDS = [...new Set(TYPES.flatMap(({ settingsField }) => settingsField ?? []))]

export function getType(name: CampaignTypeName = 'BuiltinTraining'): CampaignType {
  return { ...ROWS[name], name }
}

/**
 * A task or an engine of a newer release must not stop a command that only shows it. Such a task counts as an Evaluation,
 * and such an engine as the task's first one. So does an engine that cannot run the task, which the schemas reject.
 */
export function findType(task = 'Training', trainer = 'Builtin'): CampaignType {
  return (
    TYPES.find((type) => type.task === task && type.trainer === trainer) ??
    TYPES.find((type) => type.task === task) ?? { ...getType('Evaluation'), task: task as TaskName }
  )
}

/** For a status or a record, which names only the task. A status omits the task of a training. */
export const getTask = (name?: string): TaskTraits => findType(name)

type EngineSettings = Partial<Record<SettingsField, unknown>>

/** Recognizes the engine by its settings. The built-in engine has none. */
export function recognizeEngine(local: EngineSettings | undefined): TrainerName {
  const marked = TYPES.find(({ settingsField }) => settingsField && local?.[settingsField] !== undefined)
  return marked?.trainer ?? 'Builtin'
}

export interface TypedPlan {
  readonly task?: { readonly kind: { readonly $case: keyof typeof PLANNED_TASKS } } | undefined
  readonly training?: { readonly local: EngineSettings } | undefined
}

const PLANNED_TASKS = { evaluation: 'Evaluation', statistics: 'Statistics' } as const

export function getPlannedTask({ task }: Pick<TypedPlan, 'task'>): TaskName {
  return task ? PLANNED_TASKS[task.kind.$case] : 'Training'
}

export function getPlanType(plan: TypedPlan): CampaignType {
  return findType(getPlannedTask(plan), recognizeEngine(plan.training?.local))
}

/**
 * The type of an assignment to train or evaluate. Only an Evaluation task and an evaluator hold out all samples. An
 * engine without such a task evaluates with the module that trains.
 */
export function getAssignedType(local: LocalTraining): CampaignType {
  const engine = recognizeEngine(local)
  const type = findType(local.holdoutFraction < 1 ? 'Training' : 'Evaluation', engine)
  return type.trainer === engine ? type : findType('Training', engine)
}

/** The share that a refit (a rerun on nearly all samples) holds out. Scores on so few samples mean little. */
export const REFIT_HOLDOUT = 0.01

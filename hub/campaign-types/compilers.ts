// How each engine compiles and publishes a model. These steps run in the compiler's process, whose memory is limited, so
// this table is apart from index.ts and loads only what a job needs. Sites and `tributary check` use it too.
import type {
  CompileSettings,
  CompiledTraining,
  PublishParts,
  OutputFile,
} from '#federation/coordinator/compiler.ts'
import { type TrainerName, type CampaignTypeName, getType } from '#federation/campaign-types.ts'
import type { WriteOutput } from '../compiler/output.ts'

export interface EngineCompiler {
  /** The result's `tensors` are the layout of an update. */
  readonly compile: (
    model: string,
    settings: CompileSettings,
    output: WriteOutput,
  ) => Promise<CompiledTraining>
  /** Writes the version's file. */
  readonly publish: (parts: PublishParts, output: WriteOutput) => Promise<OutputFile>
}

const publish: EngineCompiler['publish'] = async (...job) =>
  (await import('../compiler/publish.ts')).publish(...job)

const COMPILERS: Record<TrainerName, EngineCompiler> = {
  Builtin: {
    compile: async (model, settings, output) =>
      (await import('../compiler/compile.ts')).compile({ kind: 'compile', model, settings }, output),
    publish,
  },
  Container: {
    compile: async (...job) => (await import('../compiler/compile-tensors.ts')).compileTensors(...job),
    publish,
  },
  Trees: {
    compile: async (...job) => (await import('../compiler/trees/compile.ts')).compileTrees(...job),
    publish: async (...job) => (await import('../compiler/trees/publish.ts')).publishTrees(...job),
  },
}

export const getCompiler = (type: CampaignTypeName | undefined): EngineCompiler =>
  COMPILERS[getType(type).trainer]

// The compiler's child process runs one job and writes the results to files. Importing this file runs nothing.
import { ownRole } from '#util/process/role.ts'
import { serveParent } from '#util/process/serve-parent.ts'
import { getCompiler } from '../campaign-types/compilers.ts'
import type { CompilerResults, CompilerWork } from './jobs.ts'
import { createOutputWriter } from './output.ts'
import { rejectModel } from './reject-model.ts'

/** Loads only the job's own modules: most jobs need neither the training compiler nor ONNX Runtime. */
async function runJob({ job, results }: CompilerWork): Promise<CompilerResults[keyof CompilerResults]> {
  const output = createOutputWriter(results)
  switch (job.kind) {
    case 'admit':
      return (await import('./admit.ts')).admit(job, output).catch(rejectModel)
    case 'inspect':
      return (await import('./untrained.ts')).inspect(job)
    case 'compare':
      return (await import('./signature/compare.ts')).compare(job, output).catch(rejectModel)
    case 'compile':
      return getCompiler(job.settings.type).compile(job.model, job.settings, output)
    case 'publish':
      return getCompiler(job.type).publish(job, output)
    case 'delta':
      return (await import('./deltas.ts')).encodeDelta(job, output)
    case 'quantize':
      return (await import('./deltas.ts')).quantize(job, output)
    case 'modelDelta':
      return (await import('./deltas.ts')).encodeVersionDelta(job, output)
    case 'tflite':
      return (await import('./tflite-form.ts')).extractTfliteForm(job.model, output).catch(rejectModel)
  }
}

if (ownRole() === 'compiler') await serveParent(async (work) => runJob(work as CompilerWork))

// The compiler's child process runs one job and writes the results to files. Importing this file runs nothing.
import { ownRole } from '#lib/process/role.ts'
import { serveParent } from '#lib/process/serve-parent.ts'
import { admit, rejectModel } from './admit.ts'
import { compile } from './compile.ts'
import { compileTensors } from './compile-tensors.ts'
import { encodeDelta, encodeVersionDelta, quantize } from './deltas.ts'
import type { CompilerResults, CompilerWork } from './jobs.ts'
import { createOutputWriter } from './output.ts'
import { publish } from './publish.ts'
import { extractTfliteForm } from './tflite-form.ts'
import { compare } from './signature/compare.ts'

async function runJob({ job, results }: CompilerWork): Promise<CompilerResults[keyof CompilerResults]> {
  const output = createOutputWriter(results)
  switch (job.kind) {
    case 'admit':
      return admit(job, output).catch(rejectModel)
    case 'compare':
      return compare(job, output).catch(rejectModel)
    case 'compile':
      return job.settings.trainer ? compileTensors(job.model, job.settings, output) : compile(job, output)
    case 'publish':
      return publish(job, output)
    case 'delta':
      return encodeDelta(job, output)
    case 'quantize':
      return quantize(job, output)
    case 'modelDelta':
      return encodeVersionDelta(job, output)
    case 'tflite':
      return extractTfliteForm(job.model, output).catch(rejectModel)
  }
}

if (ownRole() === 'compiler') await serveParent(async (work) => runJob(work as CompilerWork))

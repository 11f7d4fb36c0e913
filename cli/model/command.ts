import { Command } from 'commander'
import type { Loss, Optimizer } from '#training/configuration.ts'
import type { CompileFlags } from './compile.ts'
import { runAndReportErrors } from '../errors.ts'
import type { InspectFlags, PackFlags } from './model.ts'

// Every command builds this help text, so it must not load the schemas. The types keep both lists complete.
const LOSSES: Record<Loss['type'], true> = {
  SoftmaxCrossEntropy: true,
  BinaryCrossEntropy: true,
  MeanSquaredError: true,
  Huber: true,
  Model: true,
}
const OPTIMIZERS: Record<Optimizer['type'], true> = {
  SGD: true,
  Adam: true,
  AdamW: true,
  Adagrad: true,
  RMSProp: true,
  Yogi: true,
}

export function createModelCommand(): Command {
  const model = new Command('model').description('inspect, compile or pack a model')
  addLossFlags(model.command('inspect'))
    .description(
      "list a model's trainable parameters and any problems that prevent training (exit status 1 if there are problems)",
    )
    .argument('<file>', 'an ONNX or safetensors file')
    .option('--container', 'list the tensors that a container trainer gets (default for safetensors)')
    .option('--output <name>', 'output to train; optional if the model has only one')
    .option('--frozen <pattern...>', 'parameters to freeze, such as body.*; * matches any characters')
    .option('--json', 'print JSON')
    .action((file: string, flags: InspectFlags) =>
      runAndReportErrors(async () => (await import('./model.ts')).inspectFile(file, flags)),
    )

  addCompileFlags(
    addLossFlags(model.command('compile'))
      .description(
        'compile a model for training and write training-step.onnx, evaluation.onnx, manifest.json, parameters.bin and report.json',
      )
      .argument('<file>', 'an ONNX file'),
  )
    .option('--json', 'print the report as JSON')
    .action((file: string, flags: CompileFlags) =>
      runAndReportErrors(async () => (await import('./model.ts')).compileFile(file, flags)),
    )

  addLossFlags(model.command('pack'))
    .description(
      "write a model as a single file for an EdgeModel: inline external weights (PyTorch's default export) and convert " +
        'scikit-learn linear models to trainable operators',
    )
    .argument('<file>', 'an ONNX file')
    .requiredOption('--out <file>', 'output file')
    .option(
      '--size <dimension=size...>',
      'fix the size of a dynamic dimension, given by name or as input:axis, for example sequence=128; can be repeated',
    )
    .action((file: string, flags: PackFlags) =>
      runAndReportErrors(async () => (await import('./model.ts')).packFile(file, flags)),
    )
  return model
}

function addLossFlags(command: Command): Command {
  return command
    .option('--loss-output <name>', 'for loss Model: the output with one loss per sample (default: loss)')
    .option(
      '--labels <input...>',
      'for loss Model: the inputs that take labels (default: those that only the loss needs)',
    )
}

function addCompileFlags(command: Command): Command {
  return command
    .requiredOption('--out <folder>', 'output directory; created if missing')
    .option('--loss <type>', `loss function: ${Object.keys(LOSSES).join(', ')}`)
    .option('--optimizer <type>', `optimizer: ${Object.keys(OPTIMIZERS).join(', ')}`)
    .option('--batch-size <rows>', 'rows per training batch')
    .option('--evaluation-batch-size <rows>', 'rows per evaluation batch (default: the training batch size)')
    .option('--memory-limit <bytes>', 'memory limit for training, excluding the samples, for example 64Mi')
    .option('--threads <number>', 'CPU threads for training (default: 1)')
    .option('--output <name>', 'output to train; optional if the model has only one')
    .option('--frozen <pattern...>', 'parameters to freeze, such as body.*; * matches any characters')
    .option('--configuration <file>', 'JSON file with the full training configuration; flags override it')
}

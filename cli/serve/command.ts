import { Command } from 'commander'
import type { ServeFlags } from '#edge-agent/standalone/settings.ts'
import type { Dependencies } from '../dependencies.ts'
import { requireRuntime } from '../platform.ts'

export function createServeCommand(dependencies: Dependencies): Command {
  return new Command('serve')
    .description('serve one model without Kubernetes: follow its export in a registry or bucket, or a file')
    .argument('<source>', 'oci://HOST/PATH/NAMESPACE/NAME, s3://BUCKET/PATH/NAMESPACE/NAME, or a model file')
    .option(
      '--key <file>',
      'PEM file with the public keys that may sign the model; repeat it for several files',
      (file: string, earlier: string[] | undefined) => [...(earlier ?? []), file],
    )
    .option(
      '--model <namespace/name>',
      "the only model to accept; required for a signed file (default: the end of the export's address)",
    )
    .option('--manifest <file>', "the file's signed manifest (default: found beside the file)")
    .option('--allow-downgrade', 'accept a signed file with an older version than the one being served')
    .option('--unsigned', 'serve an ONNX or TensorFlow Lite file without any verification')
    .option('--plain-http', 'reach the registry without TLS')
    .option('--interval <seconds>', 'time between checks for a new version (default: 60; 2 for a file)')
    .option(
      '--state-folder <path>',
      'directory that stores the model across restarts (default: ~/.local/state/tributary/NAMESPACE.NAME)',
    )
    .option('--host <address>', 'address to listen on', '127.0.0.1')
    .option('--port <number>', 'port for the Open Inference Protocol, health checks and metrics', '8000')
    .option('--threads <number>', 'threads that compute one prediction', '1')
    .option('--tls-folder <path>', 'directory with tls.crt and tls.key (default: plain HTTP)')
    .option(
      '--tokens-folder <path>',
      'directory with the files "inference" and "feedback", one bearer token per line (default: no authentication)',
    )
    .option('--offer-address <address>', 'offer the .tflite form to microcontrollers at this IP address')
    .option('--offer-coap-port <number>', 'UDP port of the offer, for CoAP block transfer')
    .option('--offer-http-port <number>', 'TCP port of the offer, for HTTP ranges')
    .option('--offer-broker <url>', 'MQTT broker at which the offer is announced')
    .option('--offer-topic <topic>', 'topic of the announcement; {node} expands to the host name')
    .option(
      '--offer-secret-folder <path>',
      'directory with any of username, password, ca.crt, tls.crt and tls.key for the broker',
    )
    .action(async (source: string, flags: ServeFlags) => {
      // Check early only for an .onnx file. Other sources may hold safetensors, which need no ONNX Runtime.
      if (source.endsWith('.onnx')) await requireRuntime()
      const { serveAndExit } = await import('./process.ts')
      await serveAndExit(source, flags, dependencies)
    })
}

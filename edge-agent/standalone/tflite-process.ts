// Converts a TensorFlow Lite file to ONNX in place. It runs in a child process, which limits its memory and time.
import { readFile, writeFile } from 'node:fs/promises'

import { serveParent } from '#util/process/serve-parent.ts'
import { toDescribedOnnx } from '#training/tflite/import.ts'

await serveParent(async (work) => {
  const path = work as string
  await writeFile(path, toDescribedOnnx(await readFile(path)))
})

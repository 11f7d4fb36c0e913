/* The long form of the .tflite fuzzer. Usage: make fuzz [CASES=10000] [SEED=1] */
import { fuzzImport, fuzzQuantization } from './fuzz.ts'

const [cases = 10_000, seed = 1] = process.argv.slice(2, 4).map(Number)
for (const [name, fuzz] of Object.entries({ import: fuzzImport, quantization: fuzzQuantization })) {
  const { accepted, rejected, growth } = await fuzz(cases, seed)
  const megabytes = Math.round(process.resourceUsage().maxRSS / 1024)
  console.log(
    `.tflite ${name}: ${accepted} damaged files imported, ${rejected} rejected, at most ${growth.toFixed(1)} times their ` +
      `size as ONNX (seed ${seed}, peak memory ${megabytes} MiB)`,
  )
}

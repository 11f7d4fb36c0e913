// Moves a model to the GPU only if its output for a synthetic request matches the CPU's.
import { gpuOptions, findGpuProblem } from '#training/runtime/gpu/provider.ts'
import { InferenceSession } from '#training/onnx/onnx-runtime.ts'
import { getErrorMessage } from '#util/errors.ts'

/** The allowed difference, as a fraction of the output's largest absolute value. */
const TOLERANCE = 1e-3

/** Returns either the GPU session or the CPU session, and releases the unused one. */
export async function preferGpu(
  bytes: Uint8Array,
  onCpu: InferenceSession,
  probe: InferenceSession.FeedsType,
): Promise<{ session: InferenceSession; whyNoGpu?: string }> {
  const gpuProblem = await findGpuProblem()
  if (gpuProblem !== undefined) return { session: onCpu, whyNoGpu: gpuProblem }
  let onGpu: InferenceSession | undefined
  try {
    onGpu = await InferenceSession.create(bytes, gpuOptions(1))
    assertOutputsMatch(await onCpu.run(probe), await onGpu.run(probe))
  } catch (error) {
    await onGpu?.release()
    return { session: onCpu, whyNoGpu: getErrorMessage(error) }
  }
  await onCpu.release()
  return { session: onGpu }
}

function assertOutputsMatch(expected: InferenceSession.ReturnType, found: InferenceSession.ReturnType): void {
  for (const [name, { data }] of Object.entries(expected)) {
    if (Array.isArray(data)) continue
    const values = Array.from<number | bigint, number>(data, Number)
    const allowed = TOLERANCE * values.reduce((most, value) => Math.max(most, Math.abs(value)), 0)
    if (!values.every((value, at) => Math.abs(value - Number(found[name]?.data[at])) <= allowed))
      throw new Error(`output ${name} differs between GPU and CPU`)
  }
}

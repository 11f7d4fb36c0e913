import { ensureVenv, readRequirements } from '../python-venv.ts'
import { PIP_OPTIONS } from '../python.ts'

/** Returns a Python interpreter that has LiteRT and OpenVINO. */
export async function ensureRuntimesPython(): Promise<string> {
  const requirements = await readRequirements(new URL('requirements.txt', import.meta.url))
  return await ensureVenv([...PIP_OPTIONS, ...requirements])
}

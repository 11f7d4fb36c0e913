import { ensureVenv, readRequirements } from '../python-venv.ts'
import { PIP_OPTIONS } from '../python.ts'

/** Returns a Python interpreter that has schemathesis and httpx-sse. */
export async function ensureTwinsPython(): Promise<string> {
  const requirements = await readRequirements(new URL('requirements.txt', import.meta.url))
  return await ensureVenv([...PIP_OPTIONS, ...requirements])
}

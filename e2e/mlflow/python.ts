import { ensureVenv, readRequirements } from '#e2e/clients/python-venv.ts'
import { PIP_OPTIONS } from '#e2e/clients/python.ts'

/** Returns a Python interpreter that has MLflow. */
export async function ensureMlflowPython(): Promise<string> {
  const requirements = await readRequirements(new URL('requirements.txt', import.meta.url))
  return await ensureVenv([...PIP_OPTIONS, ...requirements])
}

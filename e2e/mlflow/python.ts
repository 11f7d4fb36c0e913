import { ensureVenv, readRequirements } from '#e2e/clients/python-venv.ts'
import { ensureVenvModule, PIP_OPTIONS } from '#e2e/clients/python.ts'

/** Returns a Python interpreter that has MLflow. */
export async function ensureMlflowPython(): Promise<string> {
  await ensureVenvModule()
  const requirements = await readRequirements(new URL('requirements.txt', import.meta.url))
  return await ensureVenv([...PIP_OPTIONS, ...requirements])
}

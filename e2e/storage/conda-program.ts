// Provides the test programs that Debian lacks, at pinned versions.
import path from 'node:path'
import { CONDA_CLIENTS, ensureCondaPackages } from '#build/common/conda.ts'
import { tryRun } from '#build/common/run.ts'
import { getErrorMessage } from '#util/errors.ts'

/** `plugins` are further packages of the same version. */
const PROGRAMS = {
  weed: { name: 'seaweedfs', version: '4.18', plugins: [], probe: 'version' },
  oras: { name: 'oras', version: '1.2.3', plugins: [], probe: 'version' },
  // Debian's build cannot discover Kubernetes pods.
  prometheus: { name: 'prometheus', version: '2.34.0', plugins: [], probe: '--version' },
  // The language version of Argo CD's interpreter.
  lua: { name: 'lua', version: '5.1.5', plugins: [], probe: '-v' },
  actionlint: { name: 'actionlint', version: '1.7.12', plugins: [], probe: '-version' },
  duckdb: { name: 'duckdb-cli', version: '1.5.1', plugins: ['duckdb-extension-httpfs'], probe: '-version' },
}

/** Returns the program's path. If conda-forge cannot provide it, a program of that name on the PATH is used. */
export async function ensureCondaProgram(program: keyof typeof PROGRAMS): Promise<string> {
  const { name, version, plugins, probe } = PROGRAMS[program]
  let remedy = `install one of ${CONDA_CLIENTS.join(', ')}`
  try {
    const dir = await ensureCondaPackages([name, ...plugins].map((each) => `${each}==${version}`))
    if (dir !== undefined) return path.join(dir, program)
  } catch (error) {
    remedy = `${getErrorMessage(error)}\nRepair this installation`
  }
  if ((await tryRun(program, [probe])) !== undefined) return program
  throw new Error(`tests need ${name} ${version}: ${remedy}, or put ${program} on the PATH`)
}

// Preload this module into a launcher that replaces its process with an entry file. It then starts that file's bundle.
import { fileURLToPath, pathToFileURL } from 'node:url'

import { resolveEntry } from '#util/process/testing/bundles.ts'

const execve = process.execve?.bind(process)
const toBundle = (argument: string): string =>
  argument.endsWith('/main.ts') ? fileURLToPath(resolveEntry(pathToFileURL(argument))) : argument

if (execve) process.execve = (file, args, environment) => execve(file, args?.map(toBundle), environment)

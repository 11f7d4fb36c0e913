#!/usr/bin/env node
// Release 0.1.0 documented this path for the CLI, so old scripts use it. This file execs cli/main.ts because
// federation/ may not import the CLI. Signals and the exit status pass through unchanged.
import { fileURLToPath } from 'node:url'

const tool = fileURLToPath(new URL('../../cli/main.ts', import.meta.url))

if (!process.execve) throw new Error(`this Node.js cannot replace its process; run ${tool} instead`)
process.execve(
  process.execPath,
  [process.execPath, ...process.execArgv, tool, ...process.argv.slice(2)],
  process.env,
)

#!/usr/bin/env node
// Release 0.1.0 documented `node federation/cli/main.ts`, so old scripts use it. The link `federation` at the top level
// exists only for that path. This file execs cli/main.ts because a library may not import the CLI. Signals and the exit
// status pass through unchanged.
import { fileURLToPath } from 'node:url'

const tool = fileURLToPath(new URL('../../../cli/main.ts', import.meta.url))

if (!process.execve) throw new Error(`this Node.js cannot replace its process; run ${tool} instead`)
process.execve(
  process.execPath,
  [process.execPath, ...process.execArgv, tool, ...process.argv.slice(2)],
  process.env,
)

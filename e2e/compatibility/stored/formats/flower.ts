// The recording of a Flower ServerApp, which the Python package writes and reads.
import { join } from 'node:path'

import { run } from '#build/common/run.ts'
import { ensureClientsPython } from '#e2e/clients/python.ts'

import type { Formats, Load } from '../format.ts'

const PREAMBLE = `
import json, sys
from pathlib import Path

sys.path.insert(0, sys.argv[1])
from tributary_fl import Task
from tributary_fl.flower._recording import Recording, write_recording

path = Path(sys.argv[2])
run_config = {"local-epochs": 2, "variant": "small"}
`

/** Records two rounds. They cover each type of config value, and a round without an evaluation. */
const WRITE = `
first = {"train": {"lr": 0.5, "key": b"\\xff\\x00", "layers": [1, 2], "warm": True}, "evaluate": None}
second = {"train": {"lr": 0.25}, "evaluate": {"split": "test"}}
write_recording(path, "app.server:app", run_config, [first, second])
`

const READ = `
recording = Recording(path)

def ask(kind, number, **changes):
    fields = {"id": 1, "node": "a", "seed": 1, "names": [], "ordered": True, "rounds": 2}
    try:
        return recording.make_config(Task(None, {**fields, "kind": kind, "round": number}), {**run_config, **changes})
    except ValueError:
        return "rejected"

rounds = [{kind: ask(kind, number) for kind in ("train", "evaluate")} for number in (1, 2)]
found = {"app": recording.evaluating_app, "rounds": rounds, "withOtherRunConfig": ask("train", 1, variant="large")}
print(json.dumps(found, default=lambda data: {"bytes": data.hex()}))
`

async function runPython({ sources }: Load, folder: string, script: string): Promise<string> {
  const paths = [join(sources, 'python/src'), join(folder, 'flower-server.json')]
  return await run(await ensureClientsPython(), ['-B', '-c', PREAMBLE + script, ...paths])
}

export const FLOWER_FORMATS: Formats = {
  'flower-server.json': {
    write: async (load, folder) => {
      await runPython(load, folder, WRITE)
    },
    read: async (load, folder) => JSON.parse(await runPython(load, folder, READ)) as unknown,
  },
}

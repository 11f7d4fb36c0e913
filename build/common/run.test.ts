import { describe, expect, it } from 'vitest'
import { run, tryRun } from './run.ts'

describe('run', () => {
  it('gives the command its arguments verbatim, its stdin and the extra environment variables', async () => {
    const script = 'printf "%s|%s|%s" "$0" "$ADDED" "$(cat)"'
    const output = await run('sh', ['-c', script, '$(false) ; *'], {
      input: 'in',
      environment: { ADDED: 'here' },
    })
    expect(output).toBe('$(false) ; *|here|in')
  })

  it('reports the command line, exit code and stderr of a failed command', async () => {
    const failing = run('sh', ['-c', 'echo no such thing >&2; exit 3'])
    await expect(failing).rejects.toThrow(/^sh -c .*: exit code 3\nno such thing$/)
  })

  it('kills a command that exceeds its timeout', async () => {
    await expect(run('sleep', ['600'], { timeoutMs: 50 })).rejects.toThrow(
      /killed by SIGKILL \(timeout 50 ms\)/,
    )
  })

  it('reports a missing executable', async () => {
    await expect(run('no-such-program', [])).rejects.toThrow(/no-such-program: cannot start/)
    expect(await tryRun('no-such-program', [])).toBeUndefined()
  })

  it('lets the process exit after a missing executable', async () => {
    const script = `import { tryRun } from '${new URL('run.ts', import.meta.url).href}'
      await tryRun('no-such-program', [], { timeoutMs: 1e9 })
      process.on('beforeExit', () => console.log('idle'))`
    expect(await run(process.execPath, ['--input-type=module', '--eval', script])).toBe('idle\n')
  })
})

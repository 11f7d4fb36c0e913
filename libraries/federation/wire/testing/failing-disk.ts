// Injects one disk failure: the next call of the given FileHandle method in this process rejects.
import { open, type FileHandle } from 'node:fs/promises'
import { vi } from 'vitest'

export async function failNext(operation: 'datasync' | 'sync' | 'writev', code: string): Promise<void> {
  const file = await open('/dev/null')
  const prototype = Object.getPrototypeOf(file) as FileHandle
  await file.close()
  vi.spyOn(prototype, operation).mockRejectedValueOnce(Object.assign(new Error(code), { code }))
}

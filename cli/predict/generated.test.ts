import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { predict } from './predict.ts'

it("refuses an example's untrained file", async () => {
  const file = fileURLToPath(new URL('../../examples/quickstart/model.onnx', import.meta.url))
  await expect(predict(file, file, {})).rejects.toThrow('it still has its generated weights')
})

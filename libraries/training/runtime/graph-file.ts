/** An ONNX file, or a function that reads it. With a function, the bytes are in memory only while a session loads. */
export type GraphFile = Uint8Array | (() => Promise<Uint8Array>)

export async function readGraphFile(file: GraphFile): Promise<Uint8Array> {
  return typeof file === 'function' ? await file() : file
}

// The only importer of sharp. Loading takes 120 ms and 25 MB, so it waits for the first image.
import type sharp from 'sharp'

const LOADERS = ['Jpeg', 'Png', 'Webp', 'Tiff'].map((format) => `VipsForeignLoad${format}Buffer`)

let loading: Promise<typeof sharp> | undefined

export function loadSharp(): Promise<typeof sharp> {
  loading ??= import('sharp').then(({ default: loaded }) => {
    // libvips would otherwise pass untrusted bytes to every parser that it has, such as the one for SVG.
    loaded.block({ operation: ['VipsForeignLoad'] })
    loaded.unblock({ operation: LOADERS })
    loaded.concurrency(1)
    loaded.cache(false)
    return loaded
  })
  return loading
}

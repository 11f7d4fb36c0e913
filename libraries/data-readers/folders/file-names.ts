// What a name says about a file. Only the content decides whether a file is used; extensions explain why one is not.

/** Includes unsupported formats, whose files are lost samples and not strays. */
const MEDIA =
  /\.(jpe?g|jpe|jfif|png|webp|tiff?|gif|bmp|avif|hei[cf]|jp2|jxl|p[bgpn]m|dcm|wave?|flac|ogg|opus|aiff?|m4a|aac|mp3)$/i
/** Annotations, notes, archives and unfinished downloads, which are not worth opening. */
const STRAY =
  /(\.(txt|md|csv|tsv|jsonl?|xml|xmp|ya?ml|html?|pdf|xlsx?|parquet|np[yz]|pt|py|ipynb|log|zip|tar|t?gz|7z|mp4|mov|avi|mkv|tmp|part|crdownload)|~)$/i
/** Left by operating systems and network storage. */
const AUXILIARY =
  /^(\.|(__MACOSX|@eaDir|#recycle|\$RECYCLE\.BIN|System Volume Information|lost\+found|Thumbs\.db|desktop\.ini|Icon\r)$)/i

/** A row of a Parquet file counts too. */
export const hasMediaExtension = (name: string): boolean => MEDIA.test(name) || /#row=\d+$/.test(name)
export const hasStrayExtension = (name: string): boolean => STRAY.test(name)
export const isAuxiliary = (name: string): boolean => AUXILIARY.test(name)

/** Keeps any other ending, such as that of `frame.001`. */
export const removeMediaExtension = (name: string): string => name.replace(MEDIA, '')
export const lowerMediaExtension = (name: string): string => name.replace(MEDIA, (end) => end.toLowerCase())

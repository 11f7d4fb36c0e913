// Formats that users often have, but that nodes do not read. The messages are fixed texts, so they may leave the node.

/* eslint-disable no-control-regex -- the signatures are binary, and are matched as Latin-1 */
const FORMATS = [
  {
    start: /^\x89HDF/,
    name: /\.(h5|hdf5?)$/i,
    advice:
      'an HDF5 file; convert it, as with pandas.read_hdf(path).to_parquet(out), or with h5py and numpy.savez',
  },
  {
    start: /^TDS[mh].\0\0\0/s,
    name: /\.tdms$/i,
    advice: 'a TDMS file; convert it, as with nptdms.TdmsFile(path).as_dataframe().to_parquet(out)',
  },
  {
    start: /^.{128}DICM\x02\0/s,
    name: /\.(dcm|dicom)$/i,
    advice: 'a DICOM file; convert it to PNG, as with dcmj2pnm +on2 in.dcm out.png',
  },
  {
    start: /^OggS\0/,
    name: /\.(ogg|oga|opus)$/i,
    advice: 'an Ogg file; convert it, as with ffmpeg -i in.ogg out.flac',
  },
  {
    start: /^PK\x03\x04/,
    name: /\.zip$/i,
    advice: 'a ZIP archive; unpack it with unzip, or save it as .xlsx if it is a spreadsheet',
  },
  {
    start: /^\xd0\xcf\x11\xe0/,
    name: /\.xls$/i,
    advice: 'a legacy Excel spreadsheet, or has a password; save it as .xlsx without a password',
  },
]
/* eslint-enable no-control-regex -- the signatures end here */

export const UNSUPPORTED_BYTES = 134

/** Returns what the file is and how to convert it, to follow "it is". */
export function adviseByContent(bytes: Uint8Array): string | undefined {
  const text = Buffer.from(bytes.subarray(0, UNSUPPORTED_BYTES)).toString('latin1')
  return FORMATS.find(({ start }) => start.test(text))?.advice
}

/** Like `adviseByContent`, for a file that is not opened. */
export function adviseByName(path: string): string | undefined {
  return FORMATS.find(({ name }) => name.test(path))?.advice
}

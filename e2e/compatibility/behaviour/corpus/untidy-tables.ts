// Tables that are damaged, or whose timestamps and group ids are ambiguous.
import type { DataCase } from './cases.ts'

const lines = (...all: string[]): string => `${all.join('\n')}\n`
const TIME = { time: { column: 'time' } }
const BERLIN = { time: { column: 'time', timeZone: 'Europe/Berlin' } }
const windowSettings = (rows: number) => ({ window: { rows, order: 'RowsFirst' } })
const withTimes = (times: readonly (string | number)[], settings: object = TIME): DataCase => ({
  content: lines('time,x,label', ...times.map((time, row) => `${time},${row},${row % 2}`)),
  settings,
})
const withGroups = (...groups: string[]): DataCase => ({
  content: lines('id,x,label', ...groups.map((group, row) => `${group},${row},0`)),
  settings: { groupBy: ['id'], ...windowSettings(2) },
})
const hours = (...all: number[]): string[] => all.map((hour) => `2026-03-01 0${hour}:00`)
const SPEED = { featureColumns: ['speed'] }
const MANY = Array.from({ length: 200 }, (_, row) => `${row},1,${row % 2}`)
const AUTUMN = [
  '01:40:02',
  '02:00:03',
  '02:20:04',
  '02:40:05',
  '02:00:06',
  '02:20:07',
  '02:40:08',
  '03:00:09',
]

export const UNTIDY_TABLES: Readonly<Record<string, DataCase>> = {
  'a total in the last line': {
    content: lines('road,speed,label', 'A1,80,0', 'A2,20,1', 'Total,100,1'),
    settings: SPEED,
  },
  'a total and an average in the last lines': {
    content: lines('road,speed,label', 'A1,80,0', 'A2,20,1', 'A3,50,1', 'Total,150,2', 'Average,50,1'),
    settings: SPEED,
  },
  'subtotals in a column of numbers': {
    content: lines('a,b,label', '1,2,0', 'Subtotal,2,0', '3,4,1', 'Subtotal,4,1', 'Total,6,1'),
  },
  'rows that begin with average': {
    content: lines('quality,speed,label', 'good,80.5,0', 'average,55.5,1', 'poor,20.5,1', 'average,50.5,1'),
    settings: SPEED,
  },
  'comments between rows': {
    content: lines('a,b,label', '1,2,0', '# restarted', '-----', '// again', '3,4,1'),
  },
  'a torn line among many': { content: lines('a,b,label', ...MANY, '7,', ...MANY) },
  'a torn last line': { content: 'a,b,label\n1,2,0\n3,4,1\n5,' },
  'no last line end in a growing file': {
    content: 'a,label,b\n1,0,1250\n3,1,1262\n5,0,12',
    settings: { reread: 'EachRound' },
  },
  'zero bytes between lines': { content: lines('a,b,label', '1,2,0', '\0\0\0\u00003,4,1', '5,6,0') },
  'zero bytes within a number': {
    content: lines('a,label,b', '1,0,1250', '2,1,12\0\0\0\0.7,0,1262', '3,0,1255'),
  },
  'equal times without a window': withTimes(hours(1, 1, 2, 2)),
  'equal times with other values in windows': withTimes(hours(1, 2, 3, 3, 4, 5), {
    ...TIME,
    ...windowSettings(2),
  }),
  'times in descending order': withTimes(hours(4, 3, 2, 1), { ...TIME, ...windowSettings(2) }),
  'Unix seconds that look like yyyymmddhh in one row': withTimes(
    [2_026_030_100, 2_026_030_160, 2_026_030_220],
    {
      ...TIME,
      window: { rows: 2, order: 'RowsFirst', maximumGapSeconds: 60 },
    },
  ),
  'Unix milliseconds as times': withTimes([1_772_323_800_020, 1_772_323_800_000, 1_772_323_800_010]),
  'local times when clocks go back': withTimes(
    AUTUMN.map((time) => `2026-10-25 ${time}`),
    { ...BERLIN, ...windowSettings(3) },
  ),
  'local times when clocks go forward': withTimes(
    ['01:00', '01:30', '03:00', '03:30'].map((time) => `2026-03-29 ${time}`),
    { ...BERLIN, ...windowSettings(2) },
  ),
  'a time that clocks skip': withTimes(
    ['01:30', '02:30', '04:00'].map((time) => `2026-03-29 ${time}`),
    BERLIN,
  ),
  'one date for each row, beside a column of times': {
    content: lines('date,time,x,label', '2026-03-02,06:00,1,0', '2026-03-01,12:00,2,1'),
    settings: { time: { column: 'date' }, featureColumns: ['x'] },
  },
  'groups with leading zeros': withGroups('007', '007', '7', '7'),
  'groups beyond 2^53': withGroups(
    '9007199254740992',
    '9007199254740992',
    '9007199254740993',
    '9007199254740993',
  ),
  'groups 7 and 7.0': withGroups('7', '7', '7.0', '7.0'),
  'columns named tag and value': {
    content: lines('time,tag,value,label', ...hours(1, 2).map((time, row) => `${time},${row},1.5,0`)),
    settings: { ...TIME, featureColumns: ['tag', 'value'] },
  },
  'JSON lines with a torn last line': { content: '{"a":1,"label":0}\n{"a":2,"label":1}\n{"a":3,"la' },
  'JSON lines with a field that comes late': {
    content: lines(...Array<string>(1001).fill('{"a":1,"label":0}'), '{"a":2,"b":3,"label":1}'),
  },
  'JSON lines with a longer list': { content: lines('{"a":[1,2],"label":0}', '{"a":[3,4,5],"label":1}') },
}

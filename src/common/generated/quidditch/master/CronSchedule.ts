// Original file: proto/snapshots.proto


export interface CronSchedule {
  'expression'?: (string);
  'timezone'?: (string);
}

export interface CronSchedule__Output {
  'expression': (string);
  'timezone': (string);
}

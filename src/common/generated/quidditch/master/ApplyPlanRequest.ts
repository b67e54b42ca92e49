// Original file: proto/allocation.proto


export interface ApplyPlanRequest {
  'plan_id'?: (string);
  'owner'?: (string);
}

export interface ApplyPlanRequest__Output {
  'plan_id': (string);
  'owner': (string);
}

// Original file: proto/allocation.proto

import type { DataNode as _quidditch_master_DataNode, DataNode__Output as _quidditch_master_DataNode__Output } from '../../quidditch/master/DataNode.js';
import type { Long } from '@grpc/proto-loader';

export interface ListDataNodesResponse {
  'nodes'?: (_quidditch_master_DataNode)[];
  'next_page_token'?: (string);
  'cluster_version'?: (number | string | Long);
  'versions'?: ({[key: string]: number});
  'stopped_nodes'?: (_quidditch_master_DataNode)[];
  'removed_node_ids'?: (string)[];
}

export interface ListDataNodesResponse__Output {
  'nodes': (_quidditch_master_DataNode__Output)[];
  'next_page_token': (string);
  'cluster_version': (number);
  'versions': ({[key: string]: number});
  'stopped_nodes': (_quidditch_master_DataNode__Output)[];
  'removed_node_ids': (string)[];
}

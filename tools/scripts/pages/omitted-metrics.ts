/**
 * The `mntr` metrics of Apache ZooKeeper 3.9.6 that this implementation omits, grouped by reason. The name of a
 * summary metric stands for all of its `mntr` lines, and `*` matches any prefix.
 */
const REASONS: readonly (readonly [why: string, names: string])[] = [
  [
    'TLS connections are not counted separately',
    'non_mtls_remote_conn_count non_mtls_local_conn_count outstanding_tls_handshake tls_handshake_exceeded unsuccessful_handshake',
  ],
  [
    'the `ensemble` authentication scheme is not implemented',
    'ensemble_auth_success ensemble_auth_fail ensemble_auth_skip',
  ],
  ['this implementation uses neither a JVM nor Netty', 'jvm_pause_time_ms netty_queued_buffer_capacity'],
  [
    'requests and connections are not throttled by weight or size',
    `throttled_ops request_throttle_wait_count request_throttle_queue_time_ms large_requests_rejected
    connection_drop_count connection_token_deficit stale_requests stale_requests_dropped stale_replies`,
  ],
  [
    'responses are not cached',
    `response_packet_cache_hits response_packet_cache_misses response_packet_get_children_cache_hits
    response_packet_get_children_cache_misses`,
  ],
  [
    'there is no pipeline of request processors with queues',
    `outstanding_changes_queued outstanding_changes_removed prep_processor_request_queued prep_processor_queue_size
    prep_processor_queue_time_ms prep_process_time proposal_process_time close_session_prep_time
    sync_processor_request_queued sync_processor_queue_size sync_processor_queue_time_ms
    sync_processor_queue_and_flush_time_ms sync_processor_queue_flush_time_ms sync_process_time request_commit_queued
    commit_process_time commit_commit_proc_req_queued read_commit_proc_req_queued write_commit_proc_req_queued
    read_commit_proc_issued write_commit_proc_issued read_commitproc_time_ms write_commitproc_time_ms
    read_final_proc_time_ms write_final_proc_time_ms local_write_committed_time_ms server_write_committed_time_ms
    session_queues_drained requests_in_session_queue pending_session_queue_size reads_issued_from_session_queue
    reads_after_write_in_session_queue write_batch_time_in_commit_processor
    concurrent_request_processing_in_commit_processor time_waiting_empty_pool_in_commit_processor_read_ms
    learner_request_processor_queue_size requests_not_forwarded_to_commit_processor
    skip_learner_request_to_next_processor_count *_learner_handler_qp_size *_learner_handler_qp_time_ms`,
  ],
  [
    'watches of closed connections are not counted',
    'dead_watchers_queued dead_watchers_cleared add_dead_watcher_stall_time dead_watchers_cleaner_latency',
  ],
  ['backups are restored offline, with `zab restore`', 'restore_time restore_error_count restore_rate_limited_count'],
  ['the server exits on an unrecoverable error', 'unrecoverable_error_count cnxn_closed_without_zk_server_running'],
  ['clients could create an unbounded number of metrics', '*_read_per_namespace *_write_per_namespace'],
  [
    'not measured',
    `commit_propagation_latency propagation_latency proposal_latency proposal_ack_creation_latency
    follower_sync_time observer_sync_time inflight_snap_count inflight_diff_count socket_closing_time
    startup_txns_loaded startup_txns_load_time startup_snap_load_time
    quit_leading_due_to_disloyal_voter node_created_watch_count node_deleted_watch_count node_changed_watch_count
    node_children_watch_count insecure_admin_count om_commit_process_time_ms om_proposal_process_time_ms`,
  ],
]

export const OMITTED_METRICS = REASONS.map(([why, names]) => ({ why, names: names.split(/\s+/) }))

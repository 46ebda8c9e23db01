<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="zab check" tests="4" failures="1" errors="1" skipped="0">
  <testsuite name="zab check" tests="4" failures="1" errors="1" skipped="0">
    <testcase classname="zab.check" name="one.ndjson"><system-out>one.ndjson: consistent
  properties checked
    promises, histories and commits that are visible in messages
  observed
    120  Sent PROPOSAL
      9  commit
  not observed: crash, adopt
</system-out></testcase>
    <testcase classname="zab.check" name="two.ndjson"><error message="events from server 2 are missing, so later events cannot be checked">two.ndjson: inconclusive
  events from server 2 are missing, so later events cannot be checked
  properties checked
    promises
  not observed: commit
</error></testcase>
    <testcase classname="zab.check" name="night/trace.ndjson"><failure type="BCAST-5" message="Server 3 commits 1:2, but server 1 has not acknowledged 1:2; server 2 has not acknowledged 1:2.">night/trace.ndjson: violation
  Server 3 commits 1:2, but server 1 has not acknowledged 1:2; server 2 has not
  acknowledged 1:2.

  evidence (the last event is the violation)
    night/trace.ndjson:7   server 3 sends PROPOSAL 1:2 to server 1
    night/trace.ndjson:8   server 3 has 1:2 on its disk
  &gt; night/trace.ndjson:12  server 3 sends COMMIT 1:2 to server 1

  valid alternative  the commit requires an acknowledgement of 1:2 from server 1
                     or server 2
  failed premise     BCAST-5.quorum (a quorum has acknowledged the proposal)
  violated           commit
  clause             BCAST-5 (Commit after a quorum acknowledges)
  clause             SYNC-2.3 (Persist the history, then the epoch, then
                     acknowledge)
</failure></testcase>
    <testcase classname="zab.check" name="two.ndjson"><system-out>two.ndjson: consistent
  properties checked
    promises, histories and commits that are visible in messages
  observed
    120  Sent PROPOSAL
      9  commit
  not observed: crash, adopt
</system-out></testcase>
  </testsuite>
</testsuites>

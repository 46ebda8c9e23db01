/**
 * Tells Apache ZooKeeper's habits from its promises. A rule is a promise if the programmer's guide, a recipe or a client
 * library depends on it. Every rule that this table does not list is a promise.
 */

/** The ids of the differences that break only a habit, each with the reason why clients do not depend on it. */
const HABITS: readonly RegExp[] = [
  // The guide and the recipes need only ten digits that increase.
  /^sequence\.numbering$/,
  // Both errors apply, and the request fails without an effect either way.
  /^err\.precedence\//,
  // Client libraries reject these requests themselves, so any error will do.
  /^err\.(?:BADARGUMENTS|MARSHALLINGERROR|UNIMPLEMENTED)\/(?!OK$)/,
  // The call fails with a connection loss, and the client reconnects.
  /^(?:unknown-opcode|malformed)\.no-response\/closed$/,
  // Both have no bytes. The opposite is not harmless, because an application that never writes null does not expect it.
  /^data\.null-or-empty\/empty$/,
  // The first NodeDeleted triggers both the data and the child watchers of a client, which ignores a second one.
  /^event\.deletions-per-watch$/,
  // Clients put the zxid of this reply into their next setWatches. Without one, a disconnect cannot lose the event.
  /^event\.after-setWatches-without-zxid$/,
  // The Java and C clients and kazoo take a missing byte for false. The Go and Node clients never read it.
  /^handshake\.short$/,
  // A client that closes its session waits for the reply or for the end of the connection.
  /^closeSession\.no-reply$/,
  // A client disconnects by itself once its session is closed or refused. One that stays after a failed auth or an
  // unknown opcode still has a valid session.
  /^connection\.stays-open$/,
  // Clients split the stream by the length of each frame, and decode only the fields that they know.
  /^reply\.trailing-bytes$/,
  // The Java, C and Go clients and kazoo keep their last zxid. The exception is node-zookeeper-client, which stores the
  // header's zxid. If it reconnects before its next reply, its watches may fire without a change.
  /^reply\.no-zxid$/,
]

/** Returns whether a difference with this id breaks no promise to clients. */
export const isHabit = (id: string): boolean => HABITS.some((habit) => habit.test(id))

/** Declares the parts of the node that CLIENT, AUTH, ACL, SUBSCRIBE and similar commands use. */
import type { Context as CommandContext } from '../commands/dispatch/context.ts';
import type { ClusterRouting, CommandNode } from '../commands/node.ts';
import type { ConfigStore } from '../config/store.ts';
import type { Acl } from './acl/acl.ts';
import type { Client } from './client.ts';
import type { ClientEviction } from './connections/client-eviction.ts';
import type { Clients } from './connections/clients.ts';
import type { PubSub } from './pubsub/pubsub.ts';
import type { Tls } from './tls/tls.ts';
import type { Tracking } from './tracking/tracking.ts';

export interface ClientsNode extends CommandNode {
  readonly config: ConfigStore;
  readonly acl: Acl;
  readonly clients: Clients;
  /** The access times of keys. */
  readonly keyspace: { readonly access: { frozen: boolean } };
  readonly clientEviction: ClientEviction;
  readonly pubsub: PubSub;
  readonly tracking: Tracking;
  readonly tls: Tls;
  readonly monitors: { remove(client: Client): void };
  readonly cluster: (ClusterRouting & ClusterMessages) | undefined;
}

/** Forwards PUBLISH and SPUBLISH to other nodes. */
interface ClusterMessages {
  publish(channel: string, message: string, sharded: boolean): void;
}

export type Context = CommandContext<ClientsNode, Client>;

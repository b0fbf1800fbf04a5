/** Judges from the names and versions of their modules what one server can read of another. Pure. */
import { moduleNamed, moduleOfType } from './known.ts';

export interface LoadedModule {
  readonly name: string;
  /** 80002 for 8.0.2, by the convention of the known modules. */
  readonly version: number;
}

export type Modules = readonly LoadedModule[];

export function namesOfModules(modules: Modules): string[] {
  return modules.map(({ name }) => name);
}

export function isKnown({ name }: LoadedModule): boolean {
  return moduleNamed(name) !== undefined;
}

export function searchModuleIn(modules: Modules): LoadedModule | undefined {
  return modules.find(({ name }) => moduleNamed(name)?.outsideKeys !== undefined);
}

/** Without those that are part of a server. */
export function addedModules(modules: Modules): Modules {
  return modules.filter(({ name }) => moduleNamed(name)?.isBuiltIn !== true);
}

/** The module that has the same types: it may have another name, and one of the same name may have other types. */
export function counterpartOf({ name, version }: LoadedModule, others: Modules): LoadedModule | undefined {
  const known = moduleNamed(name, version);
  return others.find((other) =>
    known === undefined ? other.name === name : moduleNamed(other.name, other.version) === known,
  );
}

export function lackingModules(source: Modules, target: Modules): Modules {
  return source.filter((module) => counterpartOf(module, target) === undefined);
}

/** The modules of the source whose values the target may be unable to read. */
export function doubtfulModules(source: Modules, target: Modules): Modules {
  return source.filter((module) => {
    const other = counterpartOf(module, target);
    if (other?.name !== module.name) return true;
    return isKnown(module) ? other.version < module.version : other.version !== module.version;
  });
}

/** No server reports which module has which type, so any may have one that is not in the table. */
export function possibleOwners(type: string, modules: Modules): Modules {
  const known = moduleOfType(type);
  return known === undefined
    ? addedModules(modules)
    : modules.filter((module) => moduleNamed(module.name, module.version) === known || !isKnown(module));
}

/** For a target that cannot be probed. Undefined if only a probe could tell. */
export function readsType(type: string, source: Modules, target: Modules): boolean | undefined {
  const known = possibleOwners(type, source).filter(isKnown);
  const owners = moduleOfType(type) !== undefined && known.length > 0 ? known : possibleOwners(type, source);
  const doubtful = doubtfulModules(owners, target);
  if (doubtful.length === 0) return true;
  const hasStandIn = lackingModules(target, source).some((module) => !isKnown(module));
  return hasStandIn || lackingModules(doubtful, target).length === 0 ? undefined : false;
}

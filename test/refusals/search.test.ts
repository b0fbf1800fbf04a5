import { itSearches } from './search.shared.ts';

itSearches('quick');

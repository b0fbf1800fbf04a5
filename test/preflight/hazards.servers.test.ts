import { allEngines, describeOn } from '../helpers/servers/engines.ts';
import { itSurvivesHazards } from './hazards.shared.ts';

describeOn(allEngines, (engine) => itSurvivesHazards(engine, 'slow'));

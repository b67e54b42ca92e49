/** Predefined lists of stop words. Each comes from the library whose list is closest to OpenSearch's. */
import { stopwords as arabic } from "@orama/stopwords/arabic";
import { stopwords as armenian } from "@orama/stopwords/armenian";
import { stopwords as danish } from "@orama/stopwords/danish";
import { stopwords as dutch } from "@orama/stopwords/dutch";
import { stopwords as finnish } from "@orama/stopwords/finnish";
import { stopwords as french } from "@orama/stopwords/french";
import { stopwords as german } from "@orama/stopwords/german";
import { stopwords as hungarian } from "@orama/stopwords/hungarian";
import { stopwords as italian } from "@orama/stopwords/italian";
import { stopwords as norwegian } from "@orama/stopwords/norwegian";
import { stopwords as portuguese } from "@orama/stopwords/portuguese";
import { stopwords as romanian } from "@orama/stopwords/romanian";
import { stopwords as russian } from "@orama/stopwords/russian";
import { stopwords as swedish } from "@orama/stopwords/swedish";
import { cat, ces, eus, gle, spa, tur } from "stopword";
import { ownValue } from "../../../common/base/own-value.js";
import type { Definition } from "./definition.js";

const english = `a an and are as at be but by for if in into is it no not of on or such
  that the their then there these they this to was will with`.split(/\s+/);

const lists: Readonly<Record<string, readonly string[]>> = {
  none: [],
  english,
  arabic,
  armenian,
  danish,
  dutch,
  finnish,
  french,
  german,
  hungarian,
  italian,
  norwegian,
  portuguese,
  romanian,
  russian,
  swedish,
  basque: eus,
  catalan: cat,
  czech: ces,
  irish: gle,
  spanish: spa,
  turkish: tur,
};

/** @param fallback The name of a predefined list, such as `_english_`. */
export function stopWordsOf(definition: Definition, fallback: string): readonly string[] {
  return [...new Set(definition.list("stopwords") ?? [fallback])].flatMap((word) => {
    if (!/^_[a-z]+_$/.test(word)) return [word];
    const list = ownValue(lists, word.slice(1, -1));
    if (list === undefined) throw definition.unsupportedValue("stopwords", word);
    return list;
  });
}

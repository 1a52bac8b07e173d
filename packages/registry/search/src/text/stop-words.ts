/** English words that do not describe an agent. They are ignored unless the query has no other words. */
export const STOP_WORDS: ReadonlySet<string> = new Set(
  (
    'a about an and any are as at be been but by can could do does for from get give had has have how i if in into is it its ' +
    'just let like me my need no not of on or our please s should so some something somebody someone t tell than that the ' +
    'their them then there these they thing this those to us want was we were what when where which who why will with ' +
    'would you your find looking help agent agents bot bots'
  ).split(' '),
)

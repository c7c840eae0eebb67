/** Reports whether an address has the link of a move from another device. The node reads it, and says what is wrong with it. */
export const hasMoveLink = (text: string) => /#move=/iu.test(text)

// Texts of the dialog that moves or extends a reservation.

import { addTexts } from "./i18n.js";

addTexts({
  en: {
    "move.title": "Change the time",
    "move.extend_title": "Charge for longer",
    "move.quick": "Quick changes",
    "move.calendar": "Another day, or see what is available",
    "move.later": "{span} later",
    "move.longer": "{span} longer",
    "move.pick": "Choose a new time. If it isn't available, you keep the one that you have.",
    "move.repriced": "With a new start, the current prices apply.",
    "move.next": "The next reservation begins {when}.",
    "move.only_longer": "It is too late to move this reservation, but you can extend it.",
    "move.trip": "The trip's other stops stay as they are.",
    "move.save": "Confirm",
    "move.keep": "Keep as it is",
    "move.too_old": "This company's server can't move reservations yet: cancel it and reserve again.",
    "move.kept": "Your reservation is unchanged.",
    "move.done": "The point is yours: {when}.",
  },
  "pt-BR": {
    "move.title": "Alterar o horário",
    "move.extend_title": "Carregar por mais tempo",
    "move.quick": "Alterações rápidas",
    "move.calendar": "Outro dia, ou ver os horários disponíveis",
    "move.later": "Adiar {span}",
    "move.longer": "Mais {span}",
    "move.pick": "Escolha um novo horário. Se ele não estiver disponível, você continua com o atual.",
    "move.repriced": "Com um novo início, valem os preços atuais.",
    "move.next": "A próxima reserva começa {when}.",
    "move.only_longer": "Não dá mais para remarcar esta reserva, mas dá para estendê-la.",
    "move.trip": "As outras paradas da viagem não mudam.",
    "move.save": "Confirmar",
    "move.keep": "Manter",
    "move.too_old": "O servidor desta empresa ainda não remarca reservas: cancele e reserve de novo.",
    "move.kept": "Sua reserva não mudou.",
    "move.done": "O ponto é seu: {when}.",
  },
});

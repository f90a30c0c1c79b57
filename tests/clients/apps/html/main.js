// This script runs before the element is defined.
document.querySelector("zmqim-chat").token = () => fetch(`/token${location.search}`).then((answer) => answer.text());
